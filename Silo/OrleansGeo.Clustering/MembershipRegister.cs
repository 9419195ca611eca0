using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using OrleansGeo.Membership;
using OrleansGeo.Primitives;

namespace OrleansGeo.Clustering;

/// <summary>
/// Reads and changes the membership table of one cluster. Calls may come from any task scheduler. Their work does not run on it, so a busy
/// or stopped scheduler does not delay other callers.
/// </summary>
public sealed partial class MembershipRegister : IAsyncDisposable
{
    private readonly IReadOnlyList<IAcceptor> _acceptors;
    private readonly TimeSpan _callTimeout;
    private readonly TimeProvider _time;
    private readonly ILogger<MembershipRegister> _logger;
    private readonly RegisterClient _client;
    private readonly MembershipTableStore _store;

    /// <summary>Creates a client of these acceptors, which it owns. Sends no request.</summary>
    public MembershipRegister(
        IReadOnlyList<IAcceptor> acceptors, MajorityClusteringOptions options, TimeProvider time, ILogger<MembershipRegister> logger)
    {
        (_acceptors, _callTimeout, _time, _logger) = (acceptors, options.CallTimeout, time, logger);
        _client = new(acceptors, options.Register, time, new(RandomSeed()), Report);
        _store = new(_client);
    }

    /// <summary>The clock of the timeouts.</summary>
    internal TimeProvider Time => _time;

    /// <summary>Creates a client of a cluster's membership in its databases. Sends no request.</summary>
    public static MembershipRegister Of(
        string clusterId, MajorityClusteringOptions options, TimeProvider time, ILogger<MembershipRegister> logger) =>
        new(AcceptorsOf(clusterId, options), options, time, logger);

    /// <summary>Returns the databases as acceptors of a cluster's register, in their order in it.</summary>
    public static IReadOnlyList<PostgresAcceptor> AcceptorsOf(string clusterId, MajorityClusteringOptions options)
    {
        var databases = options.Databases.ToDictionary(database => database.Name, StringComparer.Ordinal);
        return
        [
            .. AcceptorIdentity.SetOf(clusterId, databases.Keys).Select(identity => new PostgresAcceptor(
                identity, databases[identity.Acceptor].ConnectionString, options.Register.AcceptorTimeout)),
        ];
    }

    /// <summary>Returns the table as it was at some time during the call.</summary>
    /// <exception cref="MembershipUnavailableException">No majority of the databases answered.</exception>
    public async Task<MembershipTable> ReadAsync() => TableOf(await InTime(_store.ReadAsync));

    /// <summary>Returns the table without any write. It may include a change that is never completed.</summary>
    /// <exception cref="MembershipUnavailableException">No majority of the databases answered.</exception>
    internal async Task<MembershipTable> PeekAsync() => TableOf(await InTime(_store.PeekAsync));

    /// <summary>Changes the table. The function returns null if the change is not possible; then this returns false.</summary>
    /// <exception cref="MembershipUnavailableException">No majority of the databases answered in time.</exception>
    public async Task<bool> ChangeAsync(Func<MembershipTable, MembershipTable?> change) =>
        await InTime(cancellation => _store.ChangeAsync(change, cancellation)) switch
        {
            TableOutcome.Done => true,
            TableOutcome.Declined => false,
            var other => throw Failed(other),
        };

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        foreach (var acceptor in _acceptors.OfType<IAsyncDisposable>())
        {
            await acceptor.DisposeAsync();
        }
    }

    private void Report(string database, RefusalKind kind, string reason) => DatabaseRefused(_logger, database, kind, reason);

    private async Task<TableOutcome> InTime(Func<CancellationToken, Task<TableOutcome>> call)
    {
        using var timeout = new CancellationTokenSource(_callTimeout, _time);
        return await Task.Run(() => call(timeout.Token));
    }

    // The seed must be truly random: two instances of a proposer with the same identity could mistake each other's ballots for their own.
    private static ulong RandomSeed() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    private static MembershipTable TableOf(TableOutcome read) => (read as TableOutcome.Done ?? throw Failed(read)).Table;

    private static MembershipUnavailableException Failed(TableOutcome outcome) => outcome switch
    {
        TableOutcome.Unavailable none => new($"The membership has no majority of its databases: {none.Reason}.", false),
        TableOutcome.Unknown unknown => new($"It is unknown whether the membership was changed: {unknown.Reason}.", true),
        _ => throw new InvalidOperationException($"unexpected outcome: {outcome}"),
    };

    [LoggerMessage(
        1, LogLevel.Error, "Membership database {Database} is excluded until an operator fixes the problem ({Kind}): it {Reason}")]
    private static partial void DatabaseRefused(ILogger logger, string database, RefusalKind kind, string reason);
}
