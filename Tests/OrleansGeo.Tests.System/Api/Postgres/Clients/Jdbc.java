import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;

/** Uses the JDBC driver from a JVM in Berlin. The arguments are a port and an empty database. */
public class Jdbc {
    public static void main(String[] arguments) throws SQLException {
        TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
        var url = "jdbc:postgresql://127.0.0.1:" + arguments[0] + "/" + arguments[1] + "?user=postgres";
        try (var connection = DriverManager.getConnection(url)) {
            connection.createStatement().execute("""
                CREATE TABLE rooms (id serial PRIMARY KEY, label varchar(9) NOT NULL UNIQUE);
                CREATE TABLE stays (id bigserial PRIMARY KEY, room int REFERENCES rooms, since timestamptz, price numeric(7,2))""");
            write(connection);
            read(connection);
            describe(connection);
        }
    }

    private static void write(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        var room = connection.prepareStatement("INSERT INTO rooms (label) VALUES (?)", Statement.RETURN_GENERATED_KEYS);
        room.setString(1, "attic");
        room.executeUpdate();
        expect(List.of("1"), column(room.getGeneratedKeys(), "id"));

        var stay = connection.prepareStatement("INSERT INTO stays (room, since, price) VALUES (1, ?, ?)");
        for (var day = 0; day < 200; day++) {
            stay.setObject(1, OffsetDateTime.parse("2024-03-30T12:00Z").plusDays(day));
            stay.setBigDecimal(2, new BigDecimal("80.50"));
            stay.addBatch();
        }

        stay.executeBatch();
        connection.commit();
    }

    private static void read(Connection connection) throws SQLException {
        var statement = connection.createStatement();
        expect(List.of("16100.00"), column(statement.executeQuery("SELECT sum(price) FROM stays"), "sum"));
        statement.setFetchSize(30);
        var times = column(statement.executeQuery("SELECT since FROM stays ORDER BY id"), "since");
        expect(200, times.size());
        expect(List.of("2024-03-30 13:00:00+01", "2024-03-31 14:00:00+02"), times.subList(0, 2));

        var updatable = connection.createStatement(ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_UPDATABLE);
        var rooms = updatable.executeQuery("SELECT * FROM rooms");
        rooms.next();
        rooms.updateString("label", "loft");
        rooms.updateRow();
        expect(List.of("loft"), column(statement.executeQuery("SELECT label FROM rooms"), "label"));
        connection.commit();
    }

    private static void describe(Connection connection) throws SQLException {
        var result = connection.createStatement().executeQuery("SELECT id FROM stays").getMetaData();
        expect(List.of("stays", true), List.of(result.getTableName(1), result.isAutoIncrement(1)));

        var catalog = connection.getMetaData();
        expect(List.of("rooms", "stays"), column(catalog.getTables(null, "public", "%", new String[] {"TABLE"}), "TABLE_NAME"));
        expect(List.of("bigserial", "int4", "timestamptz", "numeric"), column(catalog.getColumns(null, null, "stays", "%"), "TYPE_NAME"));
        expect(List.of("id"), column(catalog.getPrimaryKeys(null, null, "stays"), "COLUMN_NAME"));
        expect(List.of("rooms"), column(catalog.getImportedKeys(null, null, "stays"), "PKTABLE_NAME"));
        expect(List.of("rooms_label_key", "rooms_pkey"), column(catalog.getIndexInfo(null, null, "rooms", true, true), "INDEX_NAME"));
    }

    private static List<String> column(ResultSet rows, String name) throws SQLException {
        var values = new ArrayList<String>();
        while (rows.next()) {
            values.add(rows.getString(name));
        }

        return values;
    }

    private static void expect(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + ", but got " + actual);
        }
    }
}
