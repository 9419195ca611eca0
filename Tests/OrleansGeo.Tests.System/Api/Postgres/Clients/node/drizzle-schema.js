import { relations } from "drizzle-orm";
import { index, integer, numeric, pgEnum, pgTable, serial, varchar } from "drizzle-orm/pg-core";

export const rooms = pgTable("rooms", { id: serial().primaryKey(), label: varchar({ length: 9 }).notNull().unique() });

export const state = pgEnum("state", ["booked", "paid"]);

export const stays = pgTable(
  "stays",
  {
    id: integer().primaryKey().generatedAlwaysAsIdentity(),
    roomId: integer("room_id").references(() => rooms.id, { onDelete: "cascade" }),
    price: numeric({ precision: 7, scale: 2 }),
    state: state().default("booked"),
  },
  table => [index("by_price").on(table.price)]);

export const ofRooms = relations(rooms, ({ many }) => ({ stays: many(stays) }));
export const ofStays = relations(stays, ({ one }) => ({ room: one(rooms, { fields: [stays.roomId], references: [rooms.id] }) }));
