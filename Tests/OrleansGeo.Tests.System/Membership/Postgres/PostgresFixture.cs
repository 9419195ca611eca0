namespace OrleansGeo.Tests.Membership.Postgres;

/// <summary>The tests that share three servers. They run one at a time.</summary>
[CollectionDefinition(Name)]
public sealed class PostgresServers : ICollectionFixture<PostgresFixture>
{
    public const string Name = "PostgreSQL servers";
}

/// <summary>Three servers. Each test founds its own register on them.</summary>
public sealed class PostgresFixture : IDisposable
{
    private readonly List<PostgresServer> _servers = [];

    internal IReadOnlyList<PostgresServer> Servers
    {
        get
        {
            Assert.SkipWhen(PostgresServer.Missing is not null, PostgresServer.Missing ?? "");
            while (_servers.Count < 3)
            {
                _servers.Add(PostgresServer.Start());
            }

            return _servers;
        }
    }

    public void Dispose() => _servers.ForEach(server => server.Dispose());
}
