//! A conventional alternative to Crema: `POST /orders` on PostgreSQL, with queued orders sharing a commit.
//!
//!     rival PORT 'host=/run/postgresql user=postgres' plain|history >notifications.log

use axum::{extract::State, http::StatusCode, routing::post, serve::ListenerExt, Json, Router};
use serde::{Deserialize, Serialize};
use std::{error::Error, time::Duration};
use tokio::sync::{mpsc, oneshot, Mutex};
use tokio_postgres::{Client, NoTls};

const USAGE: &str = "usage: rival PORT DATABASE plain|history";
const BATCH_MAX: usize = 256;
const RELAY_EVERY: Duration = Duration::from_millis(200);

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Order {
    #[serde(skip_deserializing)]
    id: i64,
    phone_number: String,
    product_name: String,
    qty: i32,
    amt: i64,
}

type Waiting = (Order, oneshot::Sender<Order>);
type Failure = Box<dyn Error>;

async fn connect(database: &str) -> Result<Client, Failure> {
    let (client, connection) = tokio_postgres::connect(database, NoTls).await?;
    tokio::spawn(connection);
    Ok(client)
}

async fn place(State(queue): State<mpsc::Sender<Waiting>>, Json(order): Json<Order>) -> Result<(StatusCode, Json<Order>), StatusCode> {
    if order.qty < 1 || order.amt < 0 {
        return Err(StatusCode::UNPROCESSABLE_ENTITY);
    }
    let (answer, committed) = oneshot::channel();
    queue.send((order, answer)).await.or(Err(StatusCode::SERVICE_UNAVAILABLE))?;
    Ok((StatusCode::CREATED, Json(committed.await.or(Err(StatusCode::INTERNAL_SERVER_ERROR))?)))
}

fn column<'a, T>(batch: &'a [Waiting], field: impl Fn(&'a Order) -> T) -> Vec<T> {
    batch.iter().map(|(order, _)| field(order)).collect()
}

async fn write(database: &str, sql: &str, queue: &Mutex<mpsc::Receiver<Waiting>>) -> Result<(), Failure> {
    let client = connect(database).await?;
    let statement = client.prepare(sql).await?;
    let mut batch = Vec::new();
    while queue.lock().await.recv_many(&mut batch, BATCH_MAX).await > 0 {
        let (phones, products) = (column(&batch, |o| &o.phone_number), column(&batch, |o| &o.product_name));
        let rows = client.query(&statement, &[&phones, &products, &column(&batch, |o| o.qty), &column(&batch, |o| o.amt)]).await?;
        for ((order, answer), row) in batch.drain(..).zip(rows) {
            let _ = answer.send(Order { id: row.get(0), ..order });
        }
    }
    Ok(())
}

/// Moves notifications from the outbox to the standard output.
async fn relay(database: &str) -> Result<(), Failure> {
    let mut client = connect(database).await?;
    loop {
        let transaction = client.transaction().await?;
        let rows = transaction.query("DELETE FROM outbox RETURNING phone || ' ' || message || chr(10)", &[]).await?;
        print!("{}", rows.iter().map(|row| row.get::<_, &str>(0)).collect::<String>());
        transaction.commit().await?;
        tokio::time::sleep(RELAY_EVERY).await;
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Failure> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, port, database, variant] = &arguments[..] else { return Err(USAGE.into()) };
    let (more_schema, sql) = match variant.as_str() {
        "plain" => ("", include_str!("../place.sql")),
        "history" => (include_str!("../history.sql"), include_str!("../place_with_history.sql")),
        _ => return Err(USAGE.into()),
    };
    connect(database).await?.batch_execute(&[include_str!("../schema.sql"), more_schema].concat()).await?;
    let (sender, receiver) = mpsc::channel(16 * BATCH_MAX);
    let queue = Mutex::new(receiver);
    let listener = tokio::net::TcpListener::bind(("127.0.0.1", port.parse()?)).await?.tap_io(|socket| drop(socket.set_nodelay(true)));
    let orders = post(place).with_state(sender);
    let serve = async { Ok(axum::serve(listener, Router::new().route("/orders", orders)).await?) };
    // Two writers: one works while the other waits for the disk.
    tokio::try_join!(serve, write(database, sql, &queue), write(database, sql, &queue), relay(database))?;
    Ok(())
}
