namespace OrleansGeo.Protocol;

/// <summary>
/// Makes a <see cref="RangeOperation.Write"/> a run: puts and inserts without preconditions, in ascending order of their keys. The range of
/// the first key takes as many rows as suits it, at least one, and decides about each of them on its own. See docs/adr/0032.
/// Upserts and merges need <see cref="ClusterVersion.Fourth"/>.
/// </summary>
/// <param name="KeepsAbove">A key is not written if it has a version above this timestamp, even a deletion.</param>
/// <param name="NeedsNewKeys">The range declines the rows if one of their keys has a version. Only the previous release sets it.</param>
/// <param name="Declined">If positive, the range writes nothing, and records that this many rows are declined.</param>
[Encoded]
internal sealed record RunRules(HlcTimestamp KeepsAbove, bool NeedsNewKeys = false, int Declined = 0)
{
    /// <summary>The most rows of a run. Each replica applies them in one step.</summary>
    public const int RowsMax = 1_000;

    /// <summary>Only the last row of a run may take its keys and values above this size.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>The rules of a run that writes all its rows.</summary>
    public static RunRules Plain { get; } = new(HlcTimestamp.Max);

    /// <summary>Returns the number of rows at the start that one run can write in a range.</summary>
    /// <param name="rows">The rows. The first is in the range.</param>
    /// <param name="end">The end of the range.</param>
    public static int CountFitting(ReadOnlySpan<KeyWrite> rows, Key end)
    {
        var count = 1;
        for (var bytes = 0; count < rows.Length && count < RowsMax; count++)
        {
            bytes += rows[count - 1].Key.Length + rows[count - 1].Value.Length;
            if (bytes >= BytesMax || rows[count].Key >= end || rows[count].Key <= rows[count - 1].Key)
            {
                break;
            }
        }

        return count;
    }
}

/// <summary>The decision about the first rows of a run.</summary>
/// <param name="Version">The timestamp of the rows that were written.</param>
/// <param name="Rows">The number of rows that are decided.</param>
/// <param name="IsDeclined">None of these rows is written, by any copy of the run. The gateway writes them one by one.</param>
/// <param name="Created">The number of written rows that did not exist before.</param>
/// <param name="Kept">The rows that were not written because of what is stored under their keys, in their order.</param>
[Encoded]
internal sealed record RunResult(HlcTimestamp Version, int Rows, bool IsDeclined, int Created, ImmutableArray<KeptRow> Kept);

/// <summary>A position in a run, and the version that stays under its key.</summary>
[Encoded]
internal readonly record struct KeptRow(int Position, HlcTimestamp Version);

internal closed partial record RangeOutcome
{
    /// <summary>The answer to a run. The decision is durable at a quorum and applied at the leaseholder.</summary>
    [Encoded(90)]
    public sealed record RunDecided(RunResult Result, WanPath? QuorumPath) : RangeOutcome;
}
