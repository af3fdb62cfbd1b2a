//! `GET /orders`: 20 orders in descending order of `sort`, by keyset paging. Nothing is counted. Times in the query are in ms.

use crate::{connect, Failure};
use axum::{extract::RawQuery, extract::State, http::StatusCode, Json};
use serde::Serialize;
use std::sync::Arc;
use tokio_postgres::{Client, Row, Statement};

const SIZE: usize = 20;
const ABOVE_ALL: i64 = 100_000_000_000_000;

pub struct Reader {
    client: Client,
    by_time: Statement,
    by_amount: Statement,
}

impl Reader {
    pub async fn open(database: &str) -> Result<Arc<Self>, Failure> {
        let client = connect(database).await?;
        let select = |by: &str, value: fn(&str) -> String| {
            let (from, before) = (value("$1::bigint"), value("$2::bigint"));
            format!(
                "SELECT id, phone, product, qty, amt, status, created FROM orders
                 WHERE {by} >= {from} AND ({by}, id) < ({before}, $3) ORDER BY {by} DESC, id DESC LIMIT {SIZE}"
            )
        };
        let by_time = client.prepare(&select("created", |ms| format!("to_timestamp({ms} / 1000.0)"))).await?;
        let by_amount = client.prepare(&select("amt", str::to_string)).await?;
        Ok(Arc::new(Self { client, by_time, by_amount }))
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Listed {
    id: i64,
    phone_number: String,
    product_name: String,
    qty: i32,
    amt: i64,
    status: String,
    create_time: u128,
}

fn listed(row: &Row) -> Listed {
    let created = row.get::<_, std::time::SystemTime>(6).duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let (id, phone_number, product_name) = (row.get(0), row.get(1), row.get(2));
    Listed { id, phone_number, product_name, qty: row.get(3), amt: row.get(4), status: row.get(5), create_time: created.as_millis() }
}

/// `from` is the lowest value. `before` and `id` are the value and the number of the last order of the previous page.
pub async fn page(State(reader): State<Arc<Reader>>, RawQuery(query): RawQuery) -> Result<Json<Vec<Listed>>, StatusCode> {
    let query = query.unwrap_or_default();
    let text = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    let number = |name, absent: i64| text(name).map_or(Ok(absent), str::parse).or(Err(StatusCode::BAD_REQUEST));
    let statement = if text("sort") == Some("amt") { &reader.by_amount } else { &reader.by_time };
    let rows = reader.client.query(statement, &[&number("from", 0)?, &number("before", ABOVE_ALL)?, &number("id", 0)?]).await;
    Ok(Json(rows.or(Err(StatusCode::INTERNAL_SERVER_ERROR))?.iter().map(listed).collect()))
}
