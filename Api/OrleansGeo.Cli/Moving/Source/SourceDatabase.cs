using System.Globalization;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Npgsql;
using Npgsql.Replication;

namespace OrleansGeo.Cli.Moving.Source;

/// <summary>The database of PostgreSQL that is moved, on the host that has answered.</summary>
/// <param name="Route">The way to that host.</param>
/// <param name="Version">The major version of its server.</param>
/// <param name="Oid">Its number in its server.</param>
/// <param name="Identity">A string that no other database has. It stays the same under another address, and after a failover.</param>
/// <param name="Encoding">The encoding of its strings.</param>
/// <param name="User">The user of the move.</param>
/// <param name="IsStandby">True if the host is a standby.</param>
/// <param name="Service">The service that runs it.</param>
internal sealed record SourceDatabase(
    SourceRoute Route, int Version, string Oid, string Identity, string Encoding, string User, bool IsStandby, SourceService Service)
{
    /// <summary>The encoding of a database that stores any bytes.</summary>
    public const string Unchecked = "SQL_ASCII";

    private const int VersionMin = 13;

    /// <summary>The options with which a session reads all rows or fails, and writes each value and name in one form.</summary>
    public string Options => $"{Route.Address["options"]} {DatabaseConnection.ValueOptions}"
        + " -c lc_monetary=C -c quote_all_identifiers=off -c array_nulls=on -c row_security=off"
        + @" -c default_transaction_read_only=off -c default_transaction_isolation=read\ committed"

        // A move keeps connections idle, and transactions open, for hours.
        + " -c idle_in_transaction_session_timeout=0"
        + (Version >= 14 ? " -c idle_session_timeout=0" : "") + (Version >= 17 ? " -c transaction_timeout=0" : "");

    /// <summary>Connects to the first host of an address that answers and suits it, and reads what identifies the database.</summary>
    public static async Task<SourceDatabase> FindAsync(SourceAddress address, CancellationToken cancellation)
    {
        var (standby, failure) = (default(SourceDatabase), default(ExceptionDispatchInfo));
        foreach (var routes in address.Servers)
        {
            try
            {
                var found = await ConnectAsync(routes, cancellation);
                if (!found.IsStandby || !address.NeedsPrimary)
                {
                    return found;
                }

                standby ??= found;
            }
            catch (Exception failed) when (IsUnreachable(failed))
            {
                failure ??= ExceptionDispatchInfo.Capture(failed);
            }
        }

        if (standby is null)
        {
            failure!.Throw();
        }

        return standby;
    }

    /// <summary>Opens a connection for queries.</summary>
    public Task<DatabaseConnection> OpenAsync(CancellationToken cancellation) => DatabaseConnection.OpenAsync(Settings(), cancellation);

    /// <summary>Opens a connection for slots and their changes.</summary>
    public async Task<LogicalReplicationConnection> OpenReplicationAsync(CancellationToken cancellation)
    {
        var connection = new LogicalReplicationConnection(Settings().ConnectionString)
        {
            WalReceiverStatusInterval = TimeSpan.FromSeconds(1),
        };
        await connection.Open(cancellation);
        return connection;
    }

    private static bool IsUnreachable(Exception failed) => failed is PostgresException { SqlState: PostgresErrorCodes.CannotConnectNow }
        or SocketException or TimeoutException or NpgsqlException { InnerException: SocketException or TimeoutException };

    // Only a server that has answered leads to the next route. So a passing failure does not turn TLS off.
    private static async Task<SourceDatabase> ConnectAsync(ImmutableArray<SourceRoute> routes, CancellationToken cancellation)
    {
        try
        {
            return await ReadAsync(routes[0], cancellation);
        }
        catch (NpgsqlException first) when (routes.Length > 1 && !IsUnreachable(first))
        {
            try
            {
                return await ReadAsync(routes[1], cancellation);
            }
            catch (NpgsqlException second) when (first is PostgresException && !IsMoreTelling(second))
            {
                ExceptionDispatchInfo.Throw(first);
                throw;
            }
        }

        static bool IsMoreTelling(NpgsqlException failed) =>
            failed is PostgresException { SqlState: not PostgresErrorCodes.InvalidAuthorizationSpecification };
    }

    private static async Task<SourceDatabase> ReadAsync(SourceRoute route, CancellationToken cancellation)
    {
        await using var connection = await DatabaseConnection.OpenAsync(route.ToSettings(), cancellation);
        var row = (await connection.QueryAsync($"""
            SELECT current_setting('server_version_num'), d.oid, s.system_identifier, current_setting('server_encoding'), session_user,
                pg_is_in_recovery(), {SourceService.Query}
            FROM pg_catalog.pg_database d, pg_control_system() s WHERE d.datname = current_database()
            """))[0];
        var version = int.Parse(row[0]!, CultureInfo.InvariantCulture) / 10_000;
        if (version < VersionMin)
        {
            throw MoveFailures.Stop(
                $"the source has PostgreSQL {version}, and a move needs {VersionMin} or later", "move it with a dump (docs/move.md)");
        }

        return new(route, version, row[1]!, $"{row[2]}/{row[1]}", row[3]!, row[4]!, row[5] == "t", SourceService.Of(row[6]));
    }

    private NpgsqlConnectionStringBuilder Settings()
    {
        var settings = Route.ToSettings();
        settings.Options = Options;

        // Otherwise the server would end a stream or a copy at the first byte that is not UTF-8, without naming its row.
        settings.ClientEncoding = Encoding == Unchecked ? Unchecked : settings.ClientEncoding;
        return settings;
    }
}
