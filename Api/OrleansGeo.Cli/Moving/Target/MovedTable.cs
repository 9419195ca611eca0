using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>How far a table has come.</summary>
internal enum TablePhase
{
    /// <summary>Its rows on the target mean nothing, and its changes are skipped.</summary>
    Empty,

    /// <summary>It has the rows outside its remaining ranges, and gets their changes.</summary>
    Copied,

    /// <summary>Its rows were equal to those of the source.</summary>
    Verified,
}

/// <summary>The stored progress of a table.</summary>
/// <param name="Phase">Its phase.</param>
/// <param name="Stamp">Its <see cref="TableStamps">stamp</see> from before that phase began; null if it may have missed changes.</param>
/// <param name="Rows">The number of rows that were compared.</param>
/// <param name="VerifiedAt">The time of that comparison.</param>
internal sealed record TableProgress(TablePhase Phase, string? Stamp = null, long Rows = 0, DateTimeOffset VerifiedAt = default);

/// <summary>Keys that are not copied yet. Each bound is a <see cref="CopyLine"/>, or null if the range has no such end.</summary>
internal sealed record KeyRange(string? After, string? UpTo);

/// <summary>
/// A table with its progress. Each change returns the record that must be committed with it. If that commit fails, the next attempt reads
/// the state again.
/// </summary>
internal sealed class MovedTable(int number, SourceTable source, TableProgress progress, ImmutableDictionary<int, KeyRange> remaining)
{
    private ImmutableDictionary<int, KeyRange> _remaining = remaining;

    public SourceTable Source => source;

    public TableProgress Progress { get; private set; } = progress;

    /// <summary>The ranges of a large table that are not copied yet, by their numbers.</summary>
    public ImmutableDictionary<int, KeyRange> Remaining => _remaining;

    /// <summary>The number of calls of <see cref="Doubt"/>. A comparison of an earlier state does not clear them.</summary>
    public int Doubts { get; private set; }

    public bool NeedsCopy => Progress.Phase == TablePhase.Empty || !_remaining.IsEmpty;

    public StateRecord Set(TableProgress next) => StateRecord.Of(StateRecord.Table, $"{number}", Progress = next);

    /// <summary>Notes that the target may store a changed row with other values. The table is then compared again.</summary>
    public StateRecord Doubt()
    {
        Doubts++;
        return Set(Progress with { Phase = TablePhase.Copied });
    }

    /// <summary>Replaces a range, or removes it. Several ranges of a table can change at the same time.</summary>
    public StateRecord SetRange(int range, KeyRange? keys)
    {
        ImmutableInterlocked.Update(ref _remaining, all => keys is null ? all.Remove(range) : all.SetItem(range, keys));
        return StateRecord.Of(StateRecord.Range, $"{number}/{range}", keys);
    }

    /// <summary>Lets its copy begin again.</summary>
    public ImmutableArray<StateRecord> Reset() => [Set(new(TablePhase.Empty)), .. _remaining.Keys.Select(range => SetRange(range, null))];
}
