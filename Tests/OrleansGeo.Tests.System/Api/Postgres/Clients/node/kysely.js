import assert from "node:assert/strict";
import { Kysely, PostgresDialect } from "kysely";
import { Migrator } from "kysely/migration";
import { jsonArrayFrom } from "kysely/helpers/postgres";
import pg from "pg";
import { url } from "./address.js";

const db = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) }) });

async function up({ schema }) {
  await schema.createTable("rooms").addColumn("id", "serial", column => column.primaryKey()).addColumn("label", "text").execute();
  await schema.createTable("stays").addColumn("room", "integer", column => column.references("rooms.id")).execute();
}

const migrator = new Migrator({ db, provider: { getMigrations: () => ({ inn: { up } }) } });
assert.deepEqual(await migrator.migrateToLatest(), { results: [{ migrationName: "inn", direction: "Up", status: "Success" }] });
assert.deepEqual(await migrator.migrateToLatest(), { results: [] });

await db.insertInto("rooms").values([{ label: "attic" }, { label: "cellar" }]).execute();
await db.insertInto("stays").values({ room: 2 }).execute();
const staysOfRoom = row => jsonArrayFrom(row.selectFrom("stays").selectAll().whereRef("room", "=", "rooms.id")).as("stays");
assert.deepEqual(
  await db.selectFrom("rooms").select(["label", staysOfRoom]).orderBy("id").execute(),
  [{ label: "attic", stays: [] }, { label: "cellar", stays: [{ room: 2 }] }]);

const [rooms] = await db.introspection.getTables();
const columns = rooms.columns.map(column => [column.name, column.dataType, column.isAutoIncrementing]);
assert.deepEqual(columns, [["id", "int4", true], ["label", "text", false]]);
await db.destroy();
