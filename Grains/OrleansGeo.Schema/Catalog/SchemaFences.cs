namespace OrleansGeo.Schema;

/// <summary>
/// Makes the ranges of a table reject requests that use an older schema version than the minimum in the table's record. After that, every
/// write by an older version is in the logs of the ranges, and no more can follow.
/// </summary>
internal sealed class SchemaFences(GatewayServices core)
{
    /// <summary>Test builds only: a change is answered while ranges still accept the earlier definition of the table.</summary>
    public const string BugAnswersEarly = "columns.answers-early";

    /// <summary>Test builds only: a change outside a draft waits for no open transaction.</summary>
    public const string BugSparesNone = "schema.fence-aborts-users";

    private const int TablesAtOnce = 64;
    private static readonly TimeSpan s_shortTime = TimeSpan.FromSeconds(2);

    // Only avoids asking a range twice. A node without an entry asks again, and is answered at once.
    private readonly Dictionary<long, int> _enforced = [];

    /// <summary>How long one step of a job waits for open transactions. The other jobs of its kind then get their turn.</summary>
    public static TimeSpan UsersTime { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns how long a request waits for open transactions. The rest of its time is for the fence.</summary>
    public static TimeSpan PatienceOf(RequestState scope) => scope.Remaining / 2;

    /// <summary>True when this node knows that every range enforces the minimum version.</summary>
    public bool AreRaised(TableDescriptor table) => table.MinSchemaVersion <= _enforced.GetValueOrDefault(table.Id);

    /// <summary>Returns the table that a change has written, as soon as every range enforces its minimum version.</summary>
    public async Task<GeoResult<TableDescriptor>> AnswerAsync(RequestState scope, CatalogEnd end)
    {
        if (end.Error is { } failed)
        {
            return scope.Fail<TableDescriptor>(failed);
        }

        var table = SystemRecords.DecodeTable(end.Record, end.Version).Info;
        if (!PlantedBug.Is(BugAnswersEarly) && await RaiseAsync(scope, table) is { Kind: not GeoErrorKind.NotFound } late)
        {
            return scope.Fail<TableDescriptor>(CatalogCommit.Unconfirmed(
                $"the table was changed, but nodes that are cut off may still use its earlier definition: {late.Detail}"));
        }

        return scope.Ok(table);
    }

    /// <summary>Gives the ranges of some tables a short time to enforce their minimum versions. Background work does the rest.</summary>
    public async Task TryRaiseAsync(RequestState scope, IReadOnlyList<TableDescriptor> tables)
    {
        var part = scope.Fork(scope.Remaining / 2 < s_shortTime ? scope.Remaining / 2 : s_shortTime);
        foreach (var some in tables.Chunk(TablesAtOnce).TakeWhile(_ => !part.IsOver))
        {
            await part.InParallelAsync(some, RaiseAsync);
        }

        scope.Cost.AddHops(part.Cost.Path);
    }

    /// <summary>Returns the highest minimum version that a range of the table enforces, or why it is not known.</summary>
    public async Task<(int Version, GeoError? Error)> HighestAsync(RequestState scope, TableDescriptor table)
    {
        var highest = 0;
        var error = await EnforceAsync(scope, table, table.MinSchemaVersion, version => highest = Math.Max(highest, version));
        return (highest, error);
    }

    /// <summary>Returns null when every range enforces the minimum version, else why that is not known.</summary>
    public async Task<GeoError?> RaiseAsync(RequestState scope, TableDescriptor table)
    {
        var version = table.MinSchemaVersion;
        if (AreRaised(table))
        {
            return null;
        }

        var error = await EnforceAsync(scope, table, version);
        if (error is null)
        {
            _enforced[table.Id] = version;
        }

        return error;
    }

    /// <summary>Does the same after the open transactions that use an older version have ended. For jobs, which can wait.</summary>
    public async Task<GeoError?> RaiseWhenUnusedAsync(RequestState scope, TableDescriptor table) =>
        await AwaitUnusedAsync(scope, table, UsersTime) ?? await RaiseAsync(scope, table);

    /// <summary>Returns null when no open transaction uses a version below the minimum, or the error at the end of some time.</summary>
    public async Task<GeoError?> AwaitUnusedAsync(RequestState scope, TableDescriptor table, TimeSpan time)
    {
        if (AreRaised(table) || PlantedBug.Is(BugSparesNone))
        {
            return null;
        }

        var part = scope.Fork(time);
        var used = await core.TableUsers.AwaitNoneAsync(part, [new(table.Id, table.MinSchemaVersion)], holder: null);
        scope.Cost.AddHops(part.Cost.Path);
        return used;
    }

    /// <summary>Does the same for any version, and asks the ranges each time. Reports the version that each range enforces.</summary>
    public async Task<GeoError?> EnforceAsync(RequestState scope, TableDescriptor table, int version, Action<int>? report = null)
    {
        // A repeated request has the table as it was then. Partitions that a current view does not know were removed since.
        if (table.Partitions.Any(IsUnknown) && await core.RefreshSystemAsync(scope) is { } late)
        {
            return late;
        }

        var spans = table.Partitions.Where(one => !IsUnknown(one)).Select(static one => TableKeys.Span(one.Id));
        return await FenceAsync(core, scope, table, spans, version, report);
    }

    /// <summary>Does the same for some spans of a table.</summary>
    public static async Task<GeoError?> FenceAsync(
        GatewayServices core, RequestState scope, TableDescriptor table, IEnumerable<KeySpan> spans, int version,
        Action<int>? report = null)
    {
        var isDone = true;
        var error = await SpansByRange.AskAsync(
            core, scope, spans, span => new RangeOperation.Fence(span, version),
            end =>
            {
                var enforced = end.Outcome is RangeOutcome.Described { Descriptors: [var range] } ? range.MinSchemaVersion : -1;
                isDone &= enforced >= version;
                report?.Invoke(enforced);
            });
        return error ?? (isDone ? null : GatewayServices.Deadline($"a range of {table.Spec.Name} lost its leader before it answered"));
    }

    private bool IsUnknown(TablePartition partition) =>
        core.View.TableOf(partition.Id) is null && !core.Router.KnowsTableOf(core.View, TableKeys.Span(partition.Id).Start);
}
