using Npgsql;

namespace OrleansGeo.Testing;

/// <summary>A new database of a PostgreSQL server, with the collation and time zone that OrleansGeo has.</summary>
public sealed class ReferenceDatabase : IAsyncDisposable
{
    private const string TablesQuery = """
        SELECT c.oid::regclass::text, json_build_object('name', relname,
            'columns', (SELECT jsonb_agg(jsonb_strip_nulls(jsonb_build_object('name', attname, 'type', format_type(atttypid, atttypmod),
                    'nullable', NOT attnotnull, 'generated', nullif(attidentity::text || attgenerated::text, ''),
                    'default', (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE (adrelid, adnum) = (c.oid, attnum)),
                    'last', pg_sequence_last_value(pg_get_serial_sequence(c.oid::regclass::text, attname)))) ORDER BY attnum)
                FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
            'checks', ARRAY(SELECT pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'c' ORDER BY oid),
            'indexes', (SELECT coalesce(jsonb_agg(jsonb_build_object('name', indexrelid::regclass::text, 'primary', indisprimary,
                    'unique', indisunique,
                    'keys', ARRAY(SELECT pg_get_indexdef(indexrelid, n, true) FROM generate_series(1, indnkeyatts) n))
                    ORDER BY indexrelid), '[]')
                FROM pg_index WHERE indrelid = c.oid)),
            (SELECT string_agg(format('CASE WHEN %1$I IS NOT NULL THEN concat(%1$I) END', attname), ', ' ORDER BY attnum)
                FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
        FROM pg_class c WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace ORDER BY relname
        """;

    private readonly string _name = $"transcript_{Guid.NewGuid():N}";
    private readonly NpgsqlConnection _server;
    private readonly NpgsqlConnection _database;
    private Dictionary<uint, string> _typeNames = [];

    private ReferenceDatabase(string server)
    {
        _server = new($"{server};Pooling=false");
        _database = new($"{server};Pooling=false;Database={_name};Timezone=UTC");
    }

    public string ConnectionString => _database.ConnectionString;

    public static async Task<ReferenceDatabase> CreateAsync(string server, string script)
    {
        var database = new ReferenceDatabase(server);
        await database._server.OpenAsync();
        Query(database._server, $"CREATE DATABASE {database._name} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C.utf8'");
        await database._database.OpenAsync();
        Query(database._database, $"{script};\nSET jit = off");
        var types = Query(database._database, "SELECT oid, format_type(oid, NULL) FROM pg_type");
        database._typeNames = types.Rows.ToDictionary(row => uint.Parse(row[0]!), row => row[1]!);
        return database;
    }

    public Task<List<string>> RunAsync(string sql) => Task.FromResult(Run(sql));

    /// <summary>Runs a statement on the calling thread, which a simulation must not leave.</summary>
    public List<string> Run(string sql)
    {
        try
        {
            var (columns, rows, changed) = Query(_database, sql);
            return ResultText.Rows(sql, columns.Select(column => (column.Name, _typeNames[column.Type])), rows, changed);
        }
        catch (PostgresException error)
        {
            return ResultText.Error(error.SqlState, error.MessageText);
        }
    }

    /// <summary>Returns the lines that describe the tables and their rows.</summary>
    public List<string> ReadTables()
    {
        var lines = new List<string>();
        foreach (var table in Query(_database, TablesQuery).Rows)
        {
            var rows = Query(_database, $"SELECT to_json(ARRAY[{table[2]}]) FROM {table[0]}");
            lines.AddRange([table[1]!, .. rows.Rows.Select(row => row[0]!)]);
        }

        return lines;
    }

    public async ValueTask DisposeAsync()
    {
        await _database.DisposeAsync();
        Query(_server, $"DROP DATABASE {_name} WITH (FORCE)");
        await _server.DisposeAsync();
    }

    private static (List<(string Name, uint Type)> Columns, List<string?[]> Rows, long? Changed) Query(
        NpgsqlConnection connection, string sql)
    {
        using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        using var reader = command.ExecuteReader();
        var ordinals = Enumerable.Range(0, reader.FieldCount).ToList();
        var columns = ordinals.ConvertAll(index => (reader.GetName(index), reader.GetDataTypeOID(index)));
        var rows = new List<string?[]>();
        while (reader.Read())
        {
            rows.Add([.. ordinals.Select(index => reader.IsDBNull(index) ? null : reader.GetString(index))]);
        }

        while (reader.NextResult())
        {
            // A later statement of a script may still fail.
        }

        return (columns, rows, reader.RecordsAffected < 0 ? null : reader.RecordsAffected);
    }
}
