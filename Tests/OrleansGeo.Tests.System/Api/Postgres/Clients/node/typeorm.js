import assert from "node:assert/strict";
import { DataSource, EntitySchema } from "typeorm";
import { url } from "./address.js";

function start(moreColumns) {
  const room = new EntitySchema({
    name: "room",
    columns: {
      id: { type: "uuid", primary: true, generated: "uuid" },
      label: { type: "varchar", length: 9, unique: true, comment: "on the door" },
      added: { type: "timestamptz", createDate: true },
      ...moreColumns,
    },
    relations: { stays: { type: "one-to-many", target: "stay", inverseSide: "room", cascade: true } },
  });
  const stay = new EntitySchema({
    name: "stay",
    columns: { id: { type: "int", primary: true, generated: true }, price: { type: "numeric", precision: 7, scale: 2, default: 0 } },
    relations: { room: { type: "many-to-one", target: "room", onDelete: "CASCADE" } },
    indices: [{ columns: ["price"] }],
    checks: [{ expression: "price >= 0" }],
  });
  return new DataSource({ type: "postgres", url, entities: [room, stay], synchronize: true }).initialize();
}

const first = await start({ state: { type: "enum", enum: ["free", "taken"], default: "free" } });
await first.getRepository("room").save({ label: "attic", stays: [{ price: 80.5 }, {}] });
await first.destroy();

const second = await start({ beds: { type: "int", default: 2 }, state: { type: "enum", enum: ["booked", "free"], default: "free" } });
assert.deepEqual((await second.driver.createSchemaBuilder().log()).upQueries, []);
const [rooms, count] = await second.getRepository("room").findAndCount({ relations: { stays: true }, take: 5 });
assert.deepEqual([count, rooms[0].beds, rooms[0].stays.map(stay => stay.price).sort()], [1, 2, ["0.00", "80.50"]]);

await second.synchronize(true);
assert.equal(await second.getRepository("room").count(), 0);
await second.destroy();
