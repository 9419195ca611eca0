using OrleansGeo.Schema.Tenants;
using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Accompanies the <see cref="WriteAttempts"/> of an UPDATE of tenants that is a whole transaction. If an attempt finds that it moves a
/// tenant with many rows, the next ones use a <see cref="TenantMover"/>.
/// </summary>
internal sealed class MoveAttempts(PartRun run, long table) : IAsyncDisposable
{
    // The forwarding node then executes the statement itself. Only that node can give it more time.
    private static readonly GeoError s_declined =
        GatewayServices.Deadline("the tenant has too many rows to move in time; it has not moved");

    private LargeMove? _last;
    private TenantMover? _mover;
    private bool _movesSeveral;

    /// <summary>True if the next attempt must call <see cref="PrepareAsync"/>.</summary>
    public bool IsLarge => Wanted is not null || (_mover is not null && Obstacle is null);

    public bool IsPrepared => _mover is { IsPrepared: true };

    /// <summary>The answer of the statement, once it has one.</summary>
    public GeoResult<SqlResults>? Result { get; set; }

    // A switch reads the rows of all tenants in the region. In a large table, that may take longer than one transaction would.
    private bool IsPatient => run.Request.Whole.Sql.Connection is null
        ? run.Scope.Deadline.MayProlong
        : !(SessionSettings.StatementTimeoutOf(run.Request.Settings) <= GatewayServices.LongWait);

    private TenantMove? Wanted => _last?.Left.Where(move => move != _last.Prepared).MinBy(static move => move.From);

    private string? Obstacle => _movesSeveral ? "the statement moves several tenants" : _mover?.Obstacle;

    /// <summary>Returns null for other statements.</summary>
    public static MoveAttempts? Of(PartRun run) =>
        run.Prepared.Plan.Queries is [{ Command: "UPDATE", WrittenTables: [var written] }] && StoreCatalog.InfoOf(written) is var root
        && RowLayout.Of(root).References is { HasFollowers: true, Following: null } && !run.Request.Part.IsRolledBack
        && run.Core.View.Version >= ClusterVersion.Fourth
            ? new(run, root.Id)
            : null;

    /// <summary>Returns null if the attempt may begin, or the error of the statement. The request must have no locks.</summary>
    public async Task<GeoError?> PrepareAsync()
    {
        if (run.Scope.ForwardedAs is not null)
        {
            return s_declined;
        }

        _movesSeveral = _last!.Left.Count > 1;
        if (_movesSeveral)
        {
            await EndAsync(Obstacle);
            return null;
        }

        if (Wanted is { } wanted && wanted != _mover?.Move)
        {
            await EndAsync("the tenant was moved by another statement");
            _mover = new(run.Core, run.Rows, run.Sql.Drafts.Commit, run.Scope, wanted);
        }

        return await _mover!.PrepareAsync();
    }

    /// <summary>Returns the <see cref="TransactionState.LargeMove"/> of the next attempt.</summary>
    public LargeMove Begin() => _last = new(table, IsPatient ? run.Core.Host.SwitchKeysMax : TransactionLimits.OfStatements.RowsMax)
    {
        Prepared = IsPrepared ? _mover!.Move : null,
        Obstacle = Obstacle,
    };

    /// <summary>Call it before the commit. Returns null, or the error of the attempt.</summary>
    public ValueTask<GeoError?> JoinAsync(TransactionState state) =>
        Wanted is not null ? new(OpenTransactionErrors.Conflict("the tenant has many rows"))
        : _last!.Left.Count > 0 ? new(_mover!.JoinAsync(state))
        : default;

    // The record of the operation is stored in every region, and an error may quote values.
    public ValueTask DisposeAsync() => EndAsync(
        Result is { IsOk: true } ? null
        : Result?.Error?.Kind == GeoErrorKind.OutcomeUnknown ? "the outcome of its commit is not known; the row of the tenant shows it"
        : "its statement has failed");

    private async ValueTask EndAsync(string? failure)
    {
        using var mover = _mover;
        await (mover?.EndAsync(failure) ?? Task.CompletedTask);
    }
}
