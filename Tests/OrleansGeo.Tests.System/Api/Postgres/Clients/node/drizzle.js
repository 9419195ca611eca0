import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { drizzle } from "drizzle-orm/node-postgres";
import { migrate } from "drizzle-orm/node-postgres/migrator";
import { url } from "./address.js";
import * as schema from "./drizzle-schema.js";

process.chdir(new URL(".", import.meta.url).pathname);
const kit = (...words) => execFileSync("node", ["node_modules/drizzle-kit/bin.cjs", ...words, "--dialect=postgresql"]).toString();

const db = drizzle(url, { schema });
kit("generate", "--schema=drizzle-schema.js", "--out=migrations");
await migrate(db, { migrationsFolder: "migrations" });

const [{ id }] = await db.insert(schema.rooms).values({ label: "attic" }).returning();
await db.insert(schema.stays).values([{ roomId: id, price: "80.25" }, { roomId: id }]);
const rooms = await db.query.rooms.findMany({ with: { stays: { columns: { price: true }, orderBy: schema.stays.id } } });
assert.deepEqual(rooms, [{ id: 1, label: "attic", stays: [{ price: "80.25" }, { price: null }] }]);
await db.$client.end();

assert.match(kit("push", "--schema=drizzle-schema.js", `--url=${url}`), /No changes detected/);
kit("pull", "--out=pulled", `--url=${url}`);
const pulled = readFileSync("pulled/schema.ts", "utf8");
for (const part of ["serial().primaryKey()", "generatedAlwaysAsIdentity", 'index("by_price")', 'onDelete("cascade")']) {
  assert.ok(pulled.includes(part), `${part} is missing in ${pulled}`);
}
