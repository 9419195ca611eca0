import assert from "node:assert/strict";
import pg from "pg";
import { url } from "./address.js";

const client = new pg.Client(url);
await client.connect();
await client.query("CREATE TABLE stays (id serial PRIMARY KEY, guests text[], extras jsonb, since timestamptz, photo bytea)");

const stay = { guests: ["Ida", "a,b"], extras: { beds: 2 }, since: new Date("2024-03-31T01:30:00Z"), photo: Buffer.from([0, 255]) };
const insert = { name: "insert", text: "INSERT INTO stays VALUES (DEFAULT, $1, $2, $3, $4) RETURNING *", values: Object.values(stay) };
assert.deepEqual((await client.query(insert)).rows, [{ id: 1, ...stay }]);

await client.query("BEGIN");
await client.query(insert);
await assert.rejects(client.query("INSERT INTO stays (id) VALUES (1)"), { code: "23505", table: "stays", constraint: "stays_pkey" });
await client.query("ROLLBACK");
assert.deepEqual((await client.query("SELECT id FROM stays WHERE id = ANY($1)", [[1, 2]])).rows, [{ id: 1 }]);
await client.end();
