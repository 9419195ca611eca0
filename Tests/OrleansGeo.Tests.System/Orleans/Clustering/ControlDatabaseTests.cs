using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Silo;
using OrleansGeo.Tests.Membership.Postgres;

namespace OrleansGeo.Tests.Orleans.Clustering;

/// <summary>The cluster file in three real databases.</summary>
[Collection(PostgresServers.Name)]
public sealed class ControlDatabaseTests(PostgresFixture fixture) : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-control-");
    private readonly ClusterFile _cluster = ClusterFile.New(
        null, [new(1, "n1", "r1", "r1-a", null), new(2, "n2", "r1", "r1-b", "http://h")]);

    private IReadOnlyList<MembershipDatabase> Databases => ClusterDatabases.All(PostgresDatabases.Clustering(fixture.Servers));

    public async ValueTask InitializeAsync() => await PostgresDatabases.ForgetClustersAsync(fixture.Servers);

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Cluster_file_is_read_from_any_database_that_answers()
    {
        await ControlDatabases.WriteAsync(_cluster, Databases);
        await ControlDatabases.WriteAsync(_cluster, Databases);
        Assert.Equal(_cluster.ToText(), (await ControlDatabases.ReadAsync(null, Databases)).ToText());

        // One database was readmitted and has no copy, and another one is down.
        await PostgresDatabases.ExecuteAsync(fixture.Servers[0], "DROP TABLE geo_control");
        fixture.Servers[1].Kill();
        try
        {
            Assert.Equal(_cluster.ToText(), (await ControlDatabases.ReadAsync(null, Databases)).ToText());
            fixture.Servers[2].Kill();
            try
            {
                await Assert.ThrowsAsync<ControlUnavailableException>(() => ControlDatabases.ReadAsync(null, [.. Databases.Skip(1)]));

                // A silo with a cluster file needs no database.
                Assert.Equal(_cluster.ToText(), (await ControlDatabases.ReadAsync(File(_cluster), Databases)).ToText());
            }
            finally
            {
                fixture.Servers[2].Launch();
            }
        }
        finally
        {
            fixture.Servers[1].Launch();
        }
    }

    [Fact]
    public async Task Seed_may_start_once_when_a_majority_has_its_record()
    {
        var (first, second) = (FirstStartOf("n1"), FirstStartOf("n2"));

        // 'init' has not reached a majority yet.
        await ControlDatabases.WriteAsync(_cluster, [Databases[0]], isNew: true);
        var unknown = await Assert.ThrowsAsync<ControlUnavailableException>(first.ExistsAsync);
        Assert.Contains("lacks the cluster file", unknown.Message, StringComparison.Ordinal);
        await ControlDatabases.WriteAsync(_cluster, Databases, isNew: true);
        Assert.True(await first.ExistsAsync());

        // Another 'init' brings the record back only in a database that was emptied.
        Assert.Null(await first.RemoveAsync());
        await PostgresDatabases.ForgetClustersAsync([.. fixture.Servers.Skip(1)]);
        await ControlDatabases.WriteAsync(_cluster, Databases, isNew: true);
        Assert.False(await first.ExistsAsync());
        Assert.True(await second.ExistsAsync());

        // The databases of 0.1.0 lack the table.
        await PostgresDatabases.ExecuteAsync(fixture.Servers[0], "DROP TABLE geo_first_starts");
        Assert.False(await second.ExistsAsync());
        Assert.Null(await second.RemoveAsync());

        FirstStartRows FirstStartOf(string seed) => new(Databases, _cluster.ClusterId, seed);
    }

    [Fact]
    public async Task Different_copies_of_the_cluster_file_are_refused_with_one_line()
    {
        await ControlDatabases.WriteAsync(_cluster, Databases);
        var other = ClusterFile.New(_cluster.ClusterId, _cluster.Seeds);
        await RefusedAsync(() => ControlDatabases.ReadAsync(File(other), Databases), "differs from the one in the membership database ap");
        await RefusedAsync(() => ControlDatabases.WriteAsync(other, Databases), "ap already has a different cluster file for cluster");
        await PostgresDatabases.ExecuteAsync(fixture.Servers[2], $"UPDATE geo_control SET document = '{other.ToText()}'");
        await RefusedAsync(
            () => ControlDatabases.ReadAsync(null, Databases), "database ap differs from the one in the membership database us");
        await PostgresDatabases.ExecuteAsync(fixture.Servers[2], "UPDATE geo_control SET document = 'x'");
        await RefusedAsync(() => ControlDatabases.ReadAsync(null, Databases), "the membership database us cannot be read");
    }

    [Fact]
    public async Task Databases_of_several_clusters_need_a_cluster_file()
    {
        var second = ClusterFile.New(null, _cluster.Seeds);
        await RefusedAsync(() => ControlDatabases.ReadAsync(null, Databases), "No database of --clustering has a cluster file");
        await ControlDatabases.WriteAsync(_cluster, Databases);
        await ControlDatabases.WriteAsync(second, Databases);
        await RefusedAsync(() => ControlDatabases.ReadAsync(null, Databases), "choose one with --cluster-file");
        Assert.Equal(second.ToText(), (await ControlDatabases.ReadAsync(File(second), Databases)).ToText());
    }

    private static async Task RefusedAsync(Func<Task> act, string words)
    {
        var refused = await Assert.ThrowsAnyAsync<NodeRefusedException>(act);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refused.Message);
    }

    private string File(ClusterFile cluster)
    {
        var path = Path.Combine(_folder.FullName, Guid.NewGuid().ToString("N"));
        cluster.Write(path);
        return path;
    }
}
