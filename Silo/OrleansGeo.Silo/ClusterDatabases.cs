using Npgsql;
using OrleansGeo.Clustering;
using OrleansGeo.Membership;

namespace OrleansGeo.Silo;

/// <summary>
/// The PostgreSQL databases of the membership, as given by <c>--clustering</c>: either one connection string without a name, or at least
/// three databases, each as NAME=CONNECTION-STRING.
/// </summary>
internal static class ClusterDatabases
{
    /// <summary>The format of each database when there are several.</summary>
    public const string Form = "NAME=CONNECTION-STRING";

    private static readonly StatementScript s_oneScript = new("membership-single.sql", "MembershipReadAllKey", "geo_silos");

    // Orleans needs all nine statements. Older versions of its script create only eight.
    private const string MissingStatements =
        """
        SELECT coalesce(string_agg(key, ', '), '')
        FROM unnest(ARRAY['CleanupDefunctSiloEntriesKey', 'DeleteMembershipTableEntriesKey', 'GatewaysQueryKey',
            'InsertMembershipKey', 'InsertMembershipVersionKey', 'MembershipReadAllKey', 'MembershipReadRowKey',
            'UpdateIAmAlivetimeKey', 'UpdateMembershipKey']) key
        WHERE NOT EXISTS (SELECT FROM orleansquery WHERE querykey = key)
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns one error message per problem. One database, or none, is valid.</summary>
    public static IEnumerable<string> Wrong(IReadOnlyList<string> clustering) =>
        clustering.Count < 2
            ? clustering.Where(static one => Named(one) is not null)
                .Select(static _ => $"--clustering: a single database is given by its connection string alone, not as {Form}.")
            : WrongMany(clustering);

    /// <summary>Converts several databases to options, without validating them.</summary>
    public static MajorityClusteringOptions Options(IReadOnlyList<string> clustering)
    {
        var options = new MajorityClusteringOptions();
        Fill(options, clustering);
        return options;
    }

    /// <summary>Adds the databases to existing options.</summary>
    public static void Fill(MajorityClusteringOptions options, IReadOnlyList<string> clustering)
    {
        foreach (var database in All(clustering))
        {
            options.Databases.Add(database);
        }
    }

    /// <summary>Returns all databases. A single database has an empty name.</summary>
    public static IReadOnlyList<MembershipDatabase> All(IReadOnlyList<string> clustering) =>
        [.. clustering.Select(static database => Named(database) ?? new("", database))];

    /// <summary>Parses a database written as <see cref="Form"/>. Returns null for a connection string without a name.</summary>
    public static MembershipDatabase? Named(string text)
    {
        // A connection string has the form KEY=VALUE;…. With a name in front there is one more equals sign, and the first word is not a
        // connection string keyword.
        var (name, rest) = text.Split('=', 2) is [var first, var second] ? (first.Trim(), second) : ("", "");
        var hasName = rest.Split(';', 2)[0].Contains('=', StringComparison.Ordinal)
            && (name.Length == 0 || !new NpgsqlConnectionStringBuilder().ContainsKey(name));
        return hasName ? new(name, rest) : null;
    }

    /// <summary>Returns the databases of a command that needs several.</summary>
    /// <exception cref="SiloRefusedException">The databases are not valid.</exception>
    public static IReadOnlyList<string> Several(string[] clustering)
    {
        SiloRefusedException.ThrowIfAny(
            clustering.Length < 2 ? [$"--clustering is required: at least three databases, each as {Form}."] : Wrong(clustering));
        return clustering;
    }

    /// <summary>Creates the tables and statements in a cluster's only database. Can be repeated safely.</summary>
    /// <returns>False if the database already has the clustering statements of another script. They are used unchanged.</returns>
    /// <exception cref="SiloRefusedException">The database could not be used.</exception>
    public static Task<bool> PrepareOneAsync(string connectionString) =>
        PostgresScripts.PrepareAsync(connectionString, s_oneScript, "The PostgreSQL of --clustering cannot be prepared");

    /// <summary>Checks that a cluster's only database can be used, with these statements or with those of Orleans.</summary>
    /// <exception cref="SiloRefusedException">The database cannot be used.</exception>
    public static async Task CheckOneAsync(string connectionString)
    {
        await AskAsync("SELECT querykey FROM orleansquery WHERE querykey = 'MembershipReadAllKey'");
        if (await AskAsync(MissingStatements) is string { Length: > 0 } missing)
        {
            throw new SiloRefusedException(
                $"The PostgreSQL of --clustering has the clustering statements of an older Orleans version; missing: {missing}. "
                + "Apply Orleans' PostgreSQL-Clustering migration scripts to it.");
        }

        Task<object> AskAsync(string query) => PostgresScripts.CheckAsync(
            connectionString,
            query,
            "The PostgreSQL of --clustering cannot be used",
            $"The PostgreSQL of --clustering has no membership tables: create them with 'geo-silo init' or infra/sql/{s_oneScript.Name}.");
    }

    /// <summary>Creates the table of the register in every database, and the cluster's register. Can be repeated safely.</summary>
    /// <exception cref="SiloRefusedException">
    /// A database could not be used, or the register exists and a database has lost its record.
    /// </exception>
    public static Task FoundAsync(string clusterId, IReadOnlyList<string> clustering) =>
        WithAsync(clusterId, clustering, async (all, stop) =>
        {
            foreach (var acceptor in all)
            {
                await PrepareAsync(acceptor, stop);
            }

            return await RegisterSeats.FoundAsync(all, stop);
        });

    /// <summary>Creates the table in the named database, and a new record that follows from those of the other databases.</summary>
    /// <exception cref="SiloRefusedException">The database could not be used, or too few of the others.</exception>
    public static Task ReadmitAsync(string clusterId, IReadOnlyList<string> clustering, string name) =>
        WithAsync(clusterId, clustering, async (all, stop) =>
        {
            if (all.FirstOrDefault(acceptor => acceptor.Identity.Acceptor == name) is { } acceptor)
            {
                await PrepareAsync(acceptor, stop);
            }

            return await RegisterSeats.ReadmitAsync(all, name, stop);
        });

    private static async Task WithAsync(
        string clusterId,
        IReadOnlyList<string> clustering,
        Func<IReadOnlyList<PostgresAcceptor>, CancellationToken, Task<SeatingOutcome>> act)
    {
        // A running silo repeats a call that a database answers too late. This command does not, so it waits longer.
        var options = Options(clustering);
        options.Register = options.Register with { AcceptorTimeout = s_timeout / 3 };
        var acceptors = MembershipRegister.AcceptorsOf(clusterId, options);
        try
        {
            using var timeout = new CancellationTokenSource(s_timeout);
            if (await act(acceptors, timeout.Token) is SeatingOutcome.Declined declined)
            {
                throw new SiloRefusedException($"The membership databases cannot be prepared: {declined.Reason}.");
            }
        }
        catch (Exception failure) when (PostgresScripts.IsOfDatabase(failure))
        {
            throw new SiloRefusedException($"The membership databases cannot be prepared: {PostgresScripts.ReasonOf(failure)}");
        }
        finally
        {
            foreach (var acceptor in acceptors)
            {
                await acceptor.DisposeAsync();
            }
        }
    }

    private static async Task PrepareAsync(PostgresAcceptor acceptor, CancellationToken cancellation)
    {
        try
        {
            await acceptor.ApplySchemaAsync(cancellation);
        }
        catch (Exception failure) when (PostgresScripts.IsOfDatabase(failure))
        {
            throw new SiloRefusedException(
                $"The membership database {acceptor.Identity.Acceptor} cannot be prepared: {PostgresScripts.ReasonOf(failure)}");
        }
    }

    private static IEnumerable<string> WrongMany(IReadOnlyList<string> clustering)
    {
        var unnamed = clustering.Count(static database => Named(database) is null);
        return unnamed > 0
            ? [$"--clustering: several databases must each be given as {Form}; {unnamed} of {clustering.Count} are not."]
            : Options(clustering).Wrong().Select(static wrong => $"--clustering: {wrong}.");
    }
}
