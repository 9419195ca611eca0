using System.Data;
using Npgsql;

namespace OrleansGeo.PostgresClients;

/// <summary>Npgsql finds the table and the key of a result, from which its command builder makes an update.</summary>
internal static class SchemaSteps
{
    public static async Task RunAsync(Database database)
    {
        await database.ExecuteAsync("CREATE TABLE rooms (id serial PRIMARY KEY, label text); INSERT INTO rooms (label) VALUES ('attic')");
        await using var connection = await database.OpenAsync();
        await using var select = new NpgsqlCommand("SELECT id, label FROM rooms", connection);
        await using (var reader = await select.ExecuteReaderAsync(CommandBehavior.KeyInfo))
        {
            var id = (await reader.GetColumnSchemaAsync())[0];
            Assert.Equal(("rooms", true, true, false), (id.BaseTableName, id.IsKey, id.IsAutoIncrement, id.IsReadOnly));
        }

        using var adapter = new NpgsqlDataAdapter(select);
        using var builder = new NpgsqlCommandBuilder(adapter);
        using var rooms = new DataTable();
        adapter.Fill(rooms);
        rooms.Rows[0]["label"] = "loft";
        adapter.Update(rooms);
        Assert.Equal("loft", await database.ExecuteAsync("SELECT label FROM rooms"));
    }
}
