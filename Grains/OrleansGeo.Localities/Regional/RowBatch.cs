namespace OrleansGeo.Localities;

/// <summary>Executes one write of a batch, with its part of the request's state.</summary>
internal delegate Task<GeoResult<WriteResult>> WriteOfBatch(RequestState scope, int position);

/// <summary>
/// Executes the writes of a batch, each on its own. Writes to one row keep their order; others run in parallel, up to a limit.
/// <para>
/// <b>A repeated batch gets further each time.</b> A write that an earlier attempt has executed is answered from its record, at the cost of
/// a read. Each such answer raises the limit by three. So all writes that are done take only three round trips together, and leave the rest
/// of the time to the others.
/// </para>
/// <para>
/// In an oversized range, writes that then fail can take all turns for a moment, such as inserts of existing rows. They would do so in
/// every attempt, so the writes that got no turn try once more.
/// </para>
/// </summary>
internal sealed class RowBatch(
    GatewayServices core, RequestState scope, TableRef table, ImmutableArray<RowWrite> writes, WriteOfBatch write)
{
    /// <summary>Test builds only: the failing writes of a batch keep its other writes out of an oversized range.</summary>
    public const string BugFailuresTakeAllTurns = "batches.failures-take-all-turns";

    private const int ParallelMin = 64;
    private const int ParallelMax = 1_024;
    private const int WorkersPerReplay = 3;
    private const int LargeWriteBytes = 8 << 10;

    // No write waits longer for its turn.
    private static readonly TimeSpan s_turnTime = TimeSpan.FromSeconds(1);

    private readonly GeoResult<WriteResult>[] _results = new GeoResult<WriteResult>[writes.Length];
    private readonly RequestState[] _scopes = [.. writes.Select(_ => scope.ForkWrite())];
    private readonly Dictionary<Key, Task> _lastOfRow = [];
    private readonly HlcTimestamp _begun = core.Host.Clock;
    private Task _last = Task.CompletedTask;
    private Task? _turnsReturned;
    private int _workers;
    private int _next;

    /// <summary>Executes all writes. Returns one result for each, in their order.</summary>
    public async Task<ImmutableArray<GeoResult<WriteResult>>> RunAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, Math.Min(ParallelMin, writes.Length)).Select(_ => WorkAsync()));
        scope.Join(_scopes);
        return [.. _results];
    }

    private async Task WorkAsync()
    {
        _workers++;
        var more = new List<Task>();
        while (_next < writes.Length)
        {
            var position = _next++;
            await WriteInOrder(position);

            // Leaseholders write above the clock that this node had when the batch began. An older version is from an earlier attempt.
            for (var i = 0; i < WorkersPerReplay && _results[position].Value?.Version <= _begun && _workers < ParallelMax; i++)
            {
                more.Add(WorkAsync());
            }
        }

        await Task.WhenAll(more);
    }

    private Task WriteInOrder(int position)
    {
        // In a table that refers to itself, any write may depend on an earlier one.
        var known = core.View.FindTable(table)?.Info;
        if (known is not null && known.Spec.ForeignKeys.Any(reference => reference.Link!.Parent == known.Id))
        {
            return _last = WriteAsync(position, _last);
        }

        if (known is not null && RowLayout.Of(known).IsKeyGeneratedFor(writes[position]))
        {
            return WriteAsync(position, Task.CompletedTask);
        }

        var key = known is null ? writes[position].Key : RowLayout.Of(known).AsStored(writes[position].Key);
        var row = new Key(KeyEncoding.EncodeTuple(key.AsSpan()));
        return _lastOfRow[row] = WriteAsync(position, _lastOfRow.GetValueOrDefault(row, Task.CompletedTask));
    }

    private async Task WriteAsync(int position, Task before)
    {
        await before;
        if (Requests.WriteSizes.Of(writes[position]) > LargeWriteBytes
            || (core.View.FindTable(table) is { } known && CostlyWork.HasCostlyChecks(known.Info)))
        {
            // Many writes begin at once, and it takes a while to map and hash a large one, or to test costly checks.
            await Task.Yield();
        }

        var part = _scopes[position];
        if (scope.IsOver)
        {
            _results[position] = part.Fail<WriteResult>(NotBegun);
        }
        else
        {
            do
            {
                _results[position] = await write(part, position);
            }
            while (await core.FollowSchemaAsync(part, _results[position].Error) || await AwaitTurnsAsync(_results[position].Error));
        }

        part.Finish();
    }

    // Returns true if a write is to be tried again. All writes share one pause, so a batch takes at most that much longer.
    private async ValueTask<bool> AwaitTurnsAsync(GeoError? error)
    {
        if (!GatewayServices.IsSlowed(error) || scope.Options.IdempotencyKey is null || _turnsReturned is { IsCompleted: true }
            || scope.Remaining < 2 * s_turnTime || PlantedBug.Is(BugFailuresTakeAllTurns))
        {
            return false;
        }

        await (_turnsReturned ??= core.PauseAsync(scope, s_turnTime));
        return true;
    }

    private static GeoError NotBegun { get; } = GatewayServices.Deadline(
        "the deadline passed before this write began; nothing was written, so send it again");
}
