using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;
using OrleansGeo.Tests.Orleans.Sdk;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>
/// Databases with the statements of another script, such as the one of Orleans. geo-silo uses them and never changes them. With
/// <c>GEO_ORLEANS_SQL</c>, a folder with <c>PostgreSQL-Main.sql</c>, <c>PostgreSQL-Clustering.sql</c> and <c>PostgreSQL-Persistence.sql</c>
/// of Orleans, the tests use those scripts instead of a replacement.
/// </summary>
[Collection(PostgresServers.Name)]
public sealed class OtherSchemaTests(PostgresFixture fixture) : IDisposable
{
    private const string Statements = "SELECT string_agg(querykey || querytext, ';' ORDER BY querykey) FROM orleansquery";
    private static readonly GrainId s_grain = GrainId.Create("cart", "ann's");
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-init-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string ClusterPath => Path.Combine(_folder.FullName, "cluster.json");

    public void Dispose() => _folder.Delete(recursive: true);

    // Scripts of older versions of Orleans have no statement that deletes a state.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Init_keeps_the_grain_states_of_another_script(bool hasDelete)
    {
        var database = await DatabaseAsync();
        await MakeOtherSchemaAsync(database);
        if (!hasDelete)
        {
            await ScalarAsync(database, "DELETE FROM orleansquery WHERE querykey = 'DeleteStorageKey'");
        }

        var written = new GrainState<Cart>(new() { Owner = "ann" });
        await WithStorageAsync(
            silo => silo.AddAdoNetGrainStorage(
                "carts", options => (options.Invariant, options.ConnectionString) = ("Npgsql", database)),
            storage => storage.WriteStateAsync("state", s_grain, written));
        var before = await ScalarAsync(database, Statements);

        Assert.Equal(ExitCodes.Done, await InitAsync("--grain-storage", $"carts={database}"));
        Assert.Equal(ExitCodes.Done, await InitAsync("--grain-storage", $"carts={database}"));

        Assert.Equal(before, await ScalarAsync(database, Statements));
        await GrainStorages.CheckAsync([$"carts={database}"]);
        await WithStorageAsync(silo => GrainStorages.Add(silo, [$"carts={database}"]), async storage =>
        {
            var read = new GrainState<Cart>();
            await storage.ReadStateAsync("state", s_grain, read);
            Assert.Equal(("ann", written.ETag), (read.State!.Owner, read.ETag));
            await storage.ClearStateAsync("state", s_grain, read);
            Assert.False(read.RecordExists);
            await storage.WriteStateAsync("state", s_grain, read);
            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("state", s_grain, written));
        });
    }

    [Theory]
    [InlineData("shop", "ann")]
    [InlineData(null, null)]
    public async Task Silo_finds_the_states_of_a_service_by_its_id(string? serviceId, string? owner)
    {
        var database = await DatabaseAsync();
        await MakeOtherSchemaAsync(database);
        await WithStorageAsync(
            silo => silo
                .Configure<ClusterOptions>(cluster => cluster.ServiceId = "shop")
                .AddAdoNetGrainStorage(
                    "carts", options => (options.Invariant, options.ConnectionString) = ("Npgsql", database)),
            storage => storage.WriteStateAsync("state", s_grain, new GrainState<Cart>(new() { Owner = "ann" })));

        ClusterFile.New(null, [new(1, "n1", "r1", "r1-a", null)]).Write(ClusterPath);
        string[] arguments =
        [
            "--name", "n1", "--region", "r1", "--zone", "r1-a", "--data", Path.Combine(_folder.FullName, "n1"), "--first-start",
            "--cluster-file", ClusterPath, "--grain-storage", $"carts={database}", "--silo-port", $"{FreePorts.Next()}",
            "--gateway-port", $"{FreePorts.Next()}", .. serviceId is null ? Array.Empty<string>() : ["--service-id", serviceId],
        ];
        SiloSettings? settings = null;
        var run = RunCommand.Make(given => Task.FromResult((settings = given) is null ? 1 : 0));
        Assert.Equal(0, await run.Parse(arguments).InvokeAsync(cancellationToken: Cancellation));
        var seed = await Preflight.CheckAsync(settings!);
        await WithStorageAsync(silo => SiloProcess.Configure(silo, settings!, seed), async storage =>
        {
            var read = new GrainState<Cart>();
            await storage.ReadStateAsync("state", s_grain, read);
            Assert.Equal(owner, read.RecordExists ? read.State!.Owner : null);
        });
    }

    [Fact]
    public async Task Init_stores_the_cluster_file_beside_clustering_tables_of_another_script()
    {
        var database = await DatabaseAsync();
        await MakeOtherSchemaAsync(database);
        var before = await ScalarAsync(database, Statements);

        Assert.Equal(ExitCodes.Done, await InitAsync("--clustering", database));
        Assert.Equal(ExitCodes.Done, await InitAsync("--clustering", database));

        Assert.Equal(before, await ScalarAsync(database, Statements));
        await ClusterDatabases.CheckOneAsync(database);
        var read = await ControlDatabases.ReadAsync(null, ClusterDatabases.All([database]));
        Assert.Equal(ClusterFile.Read(ClusterPath).ToText(), read.ToText());
    }

    [Fact]
    public async Task Clustering_statements_of_an_older_Orleans_give_one_line_of_error()
    {
        var database = await DatabaseAsync();
        await MakeOtherSchemaAsync(database);
        await ScalarAsync(database, "DELETE FROM orleansquery WHERE querykey = 'CleanupDefunctSiloEntriesKey'");
        var refused = await Assert.ThrowsAsync<SiloRefusedException>(() => ClusterDatabases.CheckOneAsync(database));
        Assert.Contains("older Orleans version; missing: CleanupDefunctSiloEntriesKey. Apply", refused.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, await InitAsync("--clustering", database));
    }

    [Theory]
    [InlineData("membership-single.sql")]
    [InlineData("grain-storage.sql")]
    public async Task Manually_applied_script_does_not_replace_other_statements(string script)
    {
        var database = await DatabaseAsync();
        await MakeOtherSchemaAsync(database);
        var before = await ScalarAsync(database, Statements);
        var refused = await Assert.ThrowsAsync<PostgresException>(async () => await ScalarAsync(database, await ScriptAsync(script)));
        Assert.Contains("statements of another script", refused.MessageText, StringComparison.Ordinal);
        Assert.Equal(before, await ScalarAsync(database, Statements));
    }

    // Storages that earlier versions made have no column grain_type. Their states are named without the grain type.
    [Fact]
    public async Task Init_keeps_the_states_of_a_storage_without_grain_types()
    {
        var database = await DatabaseAsync();
        string[] storages = [$"carts={database}"];
        await GrainStorages.PrepareAsync(storages);
        await ScalarAsync(database, "ALTER TABLE geo_grain_state DROP COLUMN IF EXISTS grain_type");
        await WithStorageAsync(
            silo => silo.AddAdoNetGrainStorage(
                "carts", options => (options.Invariant, options.ConnectionString) = ("Npgsql", database)),
            storage => storage.WriteStateAsync("state", s_grain, new GrainState<Cart>(new() { Owner = "ann" })));

        await GrainStorages.PrepareAsync(storages);

        await WithStorageAsync(silo => GrainStorages.Add(silo, storages), async storage =>
        {
            var read = new GrainState<Cart>();
            await storage.ReadStateAsync("state", s_grain, read);
            Assert.Equal("ann", read.State!.Owner);
        });
    }

    // The statements of Orleans in a database were replaced by others, and its script is then run again.
    [Fact]
    public async Task States_are_found_again_after_the_replaced_statements_are_restored()
    {
        const string Replaced = "DELETE FROM orleansquery WHERE querykey LIKE '%StorageKey'";
        var database = await DatabaseAsync();
        string[] storages = [$"carts={database}"];
        await MakeOtherSchemaAsync(database);
        await WithStorageAsync(
            silo => GrainStorages.Add(silo, storages),
            storage => storage.WriteStateAsync("state", s_grain, new GrainState<Cart>(new() { Owner = "ann" })));
        await ScalarAsync(database, Replaced);
        await GrainStorages.PrepareAsync(storages);
        await AssertOwnerAsync(null);

        await ScalarAsync(database, Replaced);
        await MakeOtherSchemaAsync(database);
        await AssertOwnerAsync("ann");

        Task AssertOwnerAsync(string? owner) => WithStorageAsync(silo => GrainStorages.Add(silo, storages), async storage =>
        {
            var read = new GrainState<Cart>();
            await storage.ReadStateAsync("state", s_grain, read);
            Assert.Equal(owner, read.RecordExists ? read.State!.Owner : null);
        });
    }

    private static async Task WithStorageAsync(Action<ISiloBuilder> add, Func<IGrainStorage, Task> act)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePorts.Next(), FreePorts.Next());
            add(silo);
        });
        using var host = builder.Build();
        await host.StartAsync(Cancellation);
        await act(host.Services.GetRequiredKeyedService<IGrainStorage>("carts"));
        await host.StopAsync(Cancellation);
    }

    // The replacement consists of our own scripts with other table names.
    private static async Task MakeOtherSchemaAsync(string database)
    {
        if (Environment.GetEnvironmentVariable("GEO_ORLEANS_SQL") is { } folder)
        {
            foreach (var part in new[] { "Main", "Clustering", "Persistence" })
            {
                await ScalarAsync(database, await File.ReadAllTextAsync(Path.Combine(folder, $"PostgreSQL-{part}.sql"), Cancellation));
            }

            return;
        }

        foreach (var script in new[] { "membership-single.sql", "grain-storage.sql" })
        {
            await ScalarAsync(database, (await ScriptAsync(script))
                .Replace("geo_silos", "other_silos", StringComparison.Ordinal)
                .Replace("geo_grain_state", "other_grain_state", StringComparison.Ordinal));
        }
    }

    private static async Task<string> ScriptAsync(string name)
    {
        using var text = new StreamReader(typeof(GrainStorages).Assembly.GetManifestResourceStream(name)!);
        return await text.ReadToEndAsync(Cancellation);
    }

    private static async Task<object?> ScalarAsync(string database, string sql)
    {
        await using var source = NpgsqlDataSource.Create(database + ";Pooling=false");
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync(Cancellation);
    }

    private Task<int> InitAsync(params string[] arguments)
    {
        string[] seed = File.Exists(ClusterPath) ? [] : ["--seed", "n1=r1/r1-a"];
        return InitCommand.Make().Parse(["--cluster-file", ClusterPath, .. seed, .. arguments])
            .InvokeAsync(cancellationToken: Cancellation);
    }

    private async Task<string> DatabaseAsync()
    {
        var name = $"d{Guid.NewGuid():N}";
        await PostgresDatabases.ExecuteAsync(fixture.Servers[0], $"CREATE DATABASE {name}");
        return new NpgsqlConnectionStringBuilder(fixture.Servers[0].ConnectionString) { Database = name }.ConnectionString;
    }
}
