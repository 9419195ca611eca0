# Migrates and uses two models of Active Record. The arguments are a port and an empty database.
require "logger"
require "active_record"
require "stringio"

class Room < ActiveRecord::Base
  has_many :stays
end

class Stay < ActiveRecord::Base
  belongs_to :room
end

class CreateInn < ActiveRecord::Migration[6.1]
  def change
    create_table :rooms do |table|
      table.string :label, null: false, index: { unique: true }
      table.jsonb :extras, default: {}
    end
    create_table :stays do |table|
      table.references :room, foreign_key: true
      table.decimal :price, precision: 7, scale: 2, default: 50, comment: "for one night"
    end
  end
end

def expect(expected, actual)
  raise "expected #{expected.inspect}, but got #{actual.inspect}" unless expected === actual
end

ActiveRecord::Base.establish_connection("postgresql://postgres@127.0.0.1:#{ARGV[0]}/#{ARGV[1]}")
ActiveRecord::Migration.verbose = false
connection = ActiveRecord::Base.connection
ActiveRecord::Migrator.new(:up, [CreateInn.new("CreateInn", 1)], connection.schema_migration).migrate

attic = Room.create!(label: "attic", stays: [Stay.new(price: 80.5), Stay.new(price: 20)])
attic.with_lock { attic.update!(extras: { "beds" => 2 }) }
Room.upsert_all([{ label: "attic" }, { label: "cellar" }], unique_by: :label)
expect({ "attic" => 100.5 }, Room.joins(:stays).group(:label).sum(:price))
expect [{ "beds" => 2 }, {}], Room.order(:label).pluck(:extras)

schema = ActiveRecord::SchemaDumper.dump(connection, StringIO.new).string
expect(/t.decimal "price", precision: 7, scale: 2, default: "50.0", comment: "for one night"/, schema)
expect(/t.index \["label"\], name: "index_rooms_on_label", unique: true/, schema)
expect(/add_foreign_key "stays", "rooms"/, schema)

# Fixtures put children before their parents.
fixtures = { "stays" => [{ "id" => 40, "room_id" => 7 }], "rooms" => [{ "id" => 7, "label" => "hall" }] }
connection.insert_fixtures_set(fixtures, %w[rooms stays])
connection.reset_pk_sequence!("stays")
expect 41, Room.find(7).stays.create!.id

CreateInn.migrate(:down)
expect false, connection.table_exists?("rooms")
