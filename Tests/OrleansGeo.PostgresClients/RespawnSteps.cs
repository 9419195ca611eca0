using Respawn;

namespace OrleansGeo.PostgresClients;

/// <summary>Respawn empties the tables of all schemas, also those that refer to each other, and leaves an ignored table.</summary>
internal static class RespawnSteps
{
    public static async Task RunAsync(Database database)
    {
        await database.ExecuteAsync("""
            CREATE SCHEMA billing;
            CREATE TABLE rooms (id serial PRIMARY KEY, last_stay int);
            CREATE TABLE stays (id int PRIMARY KEY, room int REFERENCES rooms);
            ALTER TABLE rooms ADD FOREIGN KEY (last_stay) REFERENCES stays;
            CREATE TABLE billing.bills (stay int REFERENCES stays);
            CREATE TABLE versions (id int);
            INSERT INTO rooms DEFAULT VALUES;
            INSERT INTO stays VALUES (2, 1);
            UPDATE rooms SET last_stay = 2;
            INSERT INTO billing.bills VALUES (2);
            INSERT INTO versions VALUES (7)
            """);

        await using var connection = await database.OpenAsync();
        var respawner = await Respawner.CreateAsync(
            connection, new() { DbAdapter = DbAdapter.Postgres, TablesToIgnore = ["versions"], WithReseed = true });
        await respawner.ResetAsync(connection);

        Assert.Equal("7", await database.ExecuteAsync("""
            SELECT string_agg(id::text, ',') FROM (
                SELECT id FROM rooms UNION ALL SELECT id FROM stays UNION ALL TABLE billing.bills UNION ALL TABLE versions) AS kept
            """));
        Assert.Equal("1", await database.ExecuteAsync("INSERT INTO rooms DEFAULT VALUES RETURNING id::text"));
    }
}
