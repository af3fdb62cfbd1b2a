/** A row whose members are left out while they have no value. The API's description also allows null for them. */
export type Present<Row> = { [Name in keyof Row]: Exclude<Row[Name], null> };
