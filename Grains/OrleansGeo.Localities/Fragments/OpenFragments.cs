namespace OrleansGeo.Localities;

/// <summary>
/// Makes the calls of a <see cref="FragmentScan"/> in an open transaction.
/// <para>
/// A range reads at the highest timestamp that the transaction may have to see there (see <see cref="OpenReads"/>), and tells since when
/// its answer has been the same. So the answer is valid for a period. If that begins after the timestamp of the transaction, this moves up.
/// An answer whose period ends before the new timestamp is dropped, and the next round asks its range again.
/// </para>
/// </summary>
internal sealed class OpenFragments(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Test builds only: an answer is used at a timestamp before its rows were written.</summary>
    public const string BugStaysBehind = "fragments.transaction-stays-behind";

    /// <summary>Test builds only: an answer is used at a later timestamp than it was read at.</summary>
    public const string BugKeepsEarlyAnswer = "fragments.transaction-keeps-early-answer";

    /// <summary>Test builds only: every scan with a fragment counts as the first read of its range.</summary>
    public const string BugForgetsRange = "fragments.transaction-forgets-range";

    /// <summary>Test builds only: the commit does not check the spans of a fragment.</summary>
    public const string BugAddsNoSpans = "fragments.transaction-adds-no-spans";

    /// <summary>Test builds only: a transaction outlives the rows that a replica has aggregated for it.</summary>
    public const string BugOutlivesRows = "fragments.transaction-outlives-rows";

    private readonly OpenScanCalls _calls = new(core, reads, transaction);

    /// <summary>The oldest timestamp at which the index of the scan is complete; zero without an index.</summary>
    public HlcTimestamp ReadableFrom { get; init; }

    /// <summary>The replicas stop soon after the transaction has scanned so many rows.</summary>
    public long RowsMax { get; init; } = long.MaxValue;

    /// <summary>Makes the next calls, and adds what they have read to the transaction's reads. Returns null, or an error.</summary>
    public async Task<GeoError?> ContinueAsync(RequestState scope, FragmentScan scan)
    {
        var at = _calls.TimeToRead(scope, scan.Partitions.Select(static partition => partition.Hull.Start), ReadableFrom);
        var calls = Array.ConvertAll(scan.NextCalls(at), call => new OpenFragmentCall(call.Part, call.Operation, transaction.Writes));
        if (_calls.CheckLimit(calls.Length) is { } tooMany)
        {
            return tooMany;
        }

        var skippedMax = (int)Math.Clamp((RowsMax - transaction.Reads.ScannedRows) / calls.Length, 0, int.MaxValue - 1) + 1;
        var ends = await scope.InParallelAsync(calls, (fork, call) => _calls.AskAsync(fork, call.OperationOf(at, skippedMax)));
        if (Array.Find(ends, static end => end.Error is not null).Error is { } failed)
        {
            return failed;
        }

        var answers = Array.ConvertAll(ends, static end => end.Answer!);
        if (await reads.MoveTimestampAsync(scope, transaction, TimestampOf(answers, at)) is { } conflict)
        {
            return conflict;
        }

        var spansBefore = transaction.Reads.Scans;
        foreach (var (call, answer) in calls.Zip(answers))
        {
            Take(call, answer);
        }

        // A node that runs too many scans answers a costly one without beginning it.
        if (transaction.Reads.Scans == spansBefore)
        {
            await core.BackOffAsync(scope, round: 1);
        }

        return null;
    }

    // Each move costs a refresh of all reads. So it goes as far as the answers allow, and further rows seldom need another.
    private static HlcTimestamp TimestampOf(RangeOutcome.TransactionalRows[] answers, HlcTimestamp at)
    {
        var changedAt = answers.Max(static answer => answer.Result!.UnchangedSince);
        return changedAt <= at || PlantedBug.Is(BugStaysBehind)
            ? at
            : HlcTimestamp.Later(changedAt, answers.Min(static answer => answer.ReadAt));
    }

    private void Take(OpenFragmentCall call, RangeOutcome.TransactionalRows answer)
    {
        transaction.FirstReads.Add(PlantedBug.Is(BugForgetsRange) ? default : answer.Held, answer.Clock);
        if (answer.ReadAt < transaction.ReadAt && !PlantedBug.Is(BugKeepsEarlyAnswer))
        {
            return;
        }

        var rows = answer.Rows.Length + answer.Result!.UnlistedRows;
        foreach (var span in call.Accept(answer))
        {
            transaction.Reads.AddSpan(PlantedBug.Is(BugAddsNoSpans) ? default : span, rows);
            rows = 0;
        }

        if (answer.Result.FirstToExpire is { } first && !PlantedBug.Is(BugOutlivesRows))
        {
            transaction.Reads.DependOnLife(first.Key, first.At);
        }
    }
}
