import assert from "node:assert/strict";
import knex from "knex";
import { url } from "./address.js";

const db = knex({ client: "pg", connection: url });

function migrate(indexed) {
  const up = change => change.schema.createTable("rooms", table => {
    table.increments();
    table.string("label", 9).unique();
    table.integer("beds");
    table.enu("state", ["free", "taken"], { useNative: true, enumName: "room_state" }).defaultTo("free");
    table.index(indexed);
  });
  const migrationSource = { getMigrations: () => ["rooms"], getMigrationName: name => name, getMigration: () => ({ up, down() {} }) };
  return db.migrate.latest({ migrationSource });
}

// A failed migration leaves neither its table nor its lock.
await assert.rejects(migrate("missing"), { code: "42703" });
assert.deepEqual(await migrate("beds"), [1, ["rooms"]]);

for (const beds of [1, 2]) {
  await db("rooms").insert({ label: "attic", beds }).onConflict("label").merge();
}

await db.schema.alterTable("rooms", table => table.string("label", 20).notNullable().alter());
assert.deepEqual(await db("rooms"), [{ id: 1, label: "attic", beds: 2, state: "free" }]);
assert.deepEqual(await db("rooms").columnInfo("label"), { type: "character varying", maxLength: 20, nullable: false, defaultValue: null });
await db.destroy();
