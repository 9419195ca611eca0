using OrleansGeo.PostgresClients;

// The arguments are a library, a port and an empty database.
var database = new Database($"Host=127.0.0.1;Port={args[1]};Database={args[2]};Username=postgres");
await (args[0] switch
{
    "cache" => CacheSteps.RunAsync(database),
    "cap" => CapSteps.RunAsync(database),
    "enums" => EnumSteps.RunAsync(database),
    "locks" => LockSteps.RunAsync(database),
    "respawn" => RespawnSteps.RunAsync(database),
    "scaffolding" => ScaffoldingSteps.RunAsync(database),
    "schema" => SchemaSteps.RunAsync(database),
    var other => throw new InvalidOperationException($"there are no steps for '{other}'"),
});
