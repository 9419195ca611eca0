import assert from "node:assert/strict";
import { DataTypes, Sequelize } from "sequelize";
import { url } from "./address.js";

const db = new Sequelize(url, { logging: false, timezone: "+02:00" });
const Room = db.define("room", { label: { type: DataTypes.STRING, unique: true }, state: DataTypes.ENUM("free", "taken") });
const Stay = db.define("stay", { price: DataTypes.DECIMAL(7, 2), since: DataTypes.DATE });
Room.hasMany(Stay);
await db.sync();

const since = new Date("2024-03-31T01:30:00Z");
await Room.create({ label: "attic", stays: [{ price: 80.5, since }] }, { include: Stay });
await assert.rejects(Room.create({ label: "attic" }), { name: "SequelizeUniqueConstraintError", fields: { label: "attic" } });

Room.getAttributes().state.type.values.splice(1, 0, "booked");
await db.sync({ alter: true });
await Room.update({ state: "booked" }, { where: {} });
const room = await Room.findOne({ include: Stay });
assert.deepEqual(room.stays.map(stay => [stay.price, stay.since]), [["80.50", since]]);
const cellar = { where: { label: "cellar" } };
assert.deepEqual([(await Room.findOrCreate(cellar))[1], (await Room.findOrCreate(cellar))[1]], [true, false]);
await assert.rejects(Room.findOrCreate({ where: { id: 77 }, defaults: cellar.where }), { name: "SequelizeUniqueConstraintError" });
await db.drop({});
assert.deepEqual(await db.getQueryInterface().showAllTables(), []);
await db.close();
