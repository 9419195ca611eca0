using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The rest of a transaction's scan with a fragment. Its answer describes the range as it was when it admitted the scan.</summary>
/// <param name="rest">The rest of the scan.</param>
/// <param name="held">See <see cref="RangeOutcome.TransactionalRows.Held"/>.</param>
/// <param name="clock">See <see cref="RangeOutcome.TransactionalRows.Clock"/>.</param>
internal sealed class LongTransactionalScan(LongRead rest, KeySpan held, HlcTimestamp clock) : LongRead(rest.Range)
{
    public override KeySpan Span => rest.Span;

    public override bool IsDone => rest.IsDone;

    public override RowScan? Scan => rest.Scan;

    public override bool IsBulk => rest.IsBulk;

    public override bool HasLargeAnswer => rest.HasLargeAnswer;

    /// <summary>Returns the outcome of a read as the answer to a transaction. A refusal stays as it is.</summary>
    public static RangeOutcome AnswerOf(RangeOutcome outcome, KeySpan held, HlcTimestamp clock) => outcome switch
    {
        { Rest: { } later } => new LongTransactionalScan(later, held, clock).Later(),
        RangeOutcome.TransactionalRows read => read with { Held = held, Clock = clock },
        RangeOutcome.Scanned scan =>
            new RangeOutcome.TransactionalRows(scan.Rows, scan.Resume, scan.ReadAt, held) { Clock = clock, Result = scan.Result },
        _ => outcome,
    };

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax) => rest.Continue(reader, cursor, workMax);

    public override RangeOutcome Answer() => AnswerOf(rest.Answer(), held, clock);
}
