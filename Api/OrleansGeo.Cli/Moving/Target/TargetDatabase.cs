using Npgsql;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>The database of OrleansGeo that a move fills.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Addresses">SQL ports as HOST:PORT. The first one that answers is used.</param>
/// <param name="Nodes">The addresses of REST, whose scheme says whether the nodes have TLS, and the key.</param>
internal sealed record TargetDatabase(string Name, ImmutableArray<string> Addresses, Requests.Target Nodes)
{
    public const int DefaultPort = 7500;

    // They replace the defaults of the database, also those that the move has taken from the source.
    private const string Options = DatabaseConnection.ValueOptions
        + " -c geo.optimistic_transactions=off -c geo.isolation_levels=serializable"
        + " -c check_function_bodies=off -c idle_in_transaction_session_timeout=0 -c client_min_messages=notice";

    private bool HasTls => Nodes.Nodes.Any(static node => node.Scheme == Uri.UriSchemeHttps);

    /// <summary>Returns a URL with which an application connects, without its password.</summary>
    public string UrlFor(string user) =>
        $"postgres://{Uri.EscapeDataString(user)}@{string.Join(',', Addresses)}/{Uri.EscapeDataString(Name)}"
        + (HasTls ? "?sslmode=verify-full" : "");

    /// <summary>Returns the same for Npgsql.</summary>
    public string ConnectionStringFor(string user) =>
        new NpgsqlConnectionStringBuilder { Host = string.Join(',', Addresses), Database = Name, Username = user }.ConnectionString
        + (HasTls ? ";SSL Mode=VerifyFull" : "");

    /// <summary>Returns the statement that gives its new sessions a setting.</summary>
    public string StatementThatSets(string assignment) => $"ALTER DATABASE {QuotedNames.Quote(Name)} SET {assignment}";

    /// <summary>Opens a connection.</summary>
    public Task<DatabaseConnection> OpenAsync(CancellationToken cancellation) => OpenAsync(Name, Options, cancellation);

    /// <summary>Opens a connection that has the settings of an application.</summary>
    public Task<DatabaseConnection> OpenWithDefaultsAsync(CancellationToken cancellation) => OpenAsync(Name, "", cancellation);

    /// <summary>Opens a connection; null if the cluster does not have this database.</summary>
    public async Task<DatabaseConnection?> TryOpenAsync(CancellationToken cancellation)
    {
        try
        {
            return await OpenAsync(cancellation);
        }
        catch (PostgresException failed) when (failed.SqlState == PostgresErrorCodes.InvalidCatalogName)
        {
            return null;
        }
    }

    /// <summary>Returns whether the cluster has this database.</summary>
    public async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        await using var connection = await TryOpenAsync(cancellation);
        return connection is not null;
    }

    /// <summary>Creates it in all regions of the cluster. The primary one is that of the called node. Returns the statement.</summary>
    public async Task<string> CreateAsync(CancellationToken cancellation)
    {
        await using var cluster = await OpenAsync("postgres", Options, cancellation);
        var regions = await cluster.ListAsync("SHOW REGIONS FROM CLUSTER");
        var statement = $"CREATE DATABASE {QuotedNames.Quote(Name)}"
            + $" PRIMARY REGION {QuotedNames.Quote((await cluster.ValueAsync("SELECT gateway_region()"))!)}"
            + $" REGIONS {SqlText.Names(regions)}" + (regions.Length >= 3 ? " SURVIVE REGION FAILURE" : "");
        await cluster.ExecuteAsync(statement);
        return statement;
    }

    /// <summary>Drops it.</summary>
    public async Task DropAsync(CancellationToken cancellation)
    {
        await using var cluster = await OpenAsync("postgres", Options, cancellation);
        await cluster.ExecuteAsync($"DROP DATABASE IF EXISTS {QuotedNames.Quote(Name)} WITH (FORCE)");
    }

    private Task<DatabaseConnection> OpenAsync(string database, string options, CancellationToken cancellation)
    {
        var settings = DatabaseConnection.NewSettings();
        settings.Host = string.Join(',', Addresses);
        settings.Database = database;
        settings.Username = "geo_move";

        // Without a password, Npgsql would send one from the password file, which is for the source.
        settings.Password = (Nodes.Key?.Renew?.Invoke() ?? Nodes.Key)?.Text ?? "none";
        settings.SslMode = HasTls ? SslMode.VerifyFull : SslMode.Prefer;
        settings.HostRecheckSeconds = 0;
        settings.Options = options;
        return DatabaseConnection.OpenAsync(settings, cancellation);
    }
}
