using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

/// <summary>
/// The tables of one statement, all at one timestamp. A statement makes one call at a time, but may keep several cursors open.
/// </summary>
internal interface IRowSource
{
    /// <summary>Opens a cursor. The first <see cref="IRowCursor.NextAsync"/> starts the work.</summary>
    IRowCursor Open(TableRead read);
}

/// <summary>The rows of one read. The statement may dispose it before its end.</summary>
internal interface IRowCursor : IAsyncDisposable
{
    /// <summary>
    /// Returns the next rows, at most about 1,024 and possibly none, or null at the end. Neither side changes them later.
    /// </summary>
    ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync();

    /// <summary>Returns the groups into which the last <see cref="NextAsync"/> has put rows instead of returning them.</summary>
    IReadOnlyList<PartialGroup> TakeGroups() => [];

    /// <summary>Tells that no more rows of a span are needed, because its limit is reached. The cursor may ignore this.</summary>
    /// <param name="span">An index into <see cref="TableRead.Spans"/>.</param>
    void Abandon(int span);
}

/// <summary>
/// A request for the rows in some spans of a key or index. The source returns each of these rows exactly once. It may return other rows
/// too, each at most once, because the statement evaluates its filter again. Rows of different spans may come in any order.
/// </summary>
/// <param name="Index">The index, or null for the primary key.</param>
/// <param name="Spans">At least one. They do not overlap, and their prefixes have the same length.</param>
/// <param name="Columns">The positions in the table of the values of each returned row.</param>
internal sealed record TableRead(SqlTable Table, SqlIndex? Index, IReadOnlyList<IndexSpan> Spans, ImmutableArray<int> Columns)
{
    /// <summary>The order that the rows within each span must have.</summary>
    public ReadOrder Order { get; init; }

    /// <summary>How many rows of each span will probably be enough. The cursor must continue if more are asked for.</summary>
    public int? LimitHint { get; init; }

    /// <summary>True if the first rows of all spans are needed. Otherwise the first span may be enough.</summary>
    public bool NeedsEverySpan { get; init; }

    /// <summary>Conditions that each needed row meets. The source may ignore them.</summary>
    public IReadOnlyList<ColumnCondition> Hints { get; init; } = [];

    /// <summary>Work that the source may do for any of the rows. The ids of its columns are indexes into <see cref="Columns"/>.</summary>
    public Fragment? Fragment { get; init; }

    /// <inheritdoc cref="ScanNode.Locking"/>
    public RowLocking Locking { get; init; }

    public LockStrength Strength { get; init; }

    /// <inheritdoc cref="ScanNode.IsArbiter"/>
    public bool IsArbiter { get; init; }

    /// <summary>Returns a comparer for the first values of the keys.</summary>
    public KeyComparer PrefixComparer(int length) => new(Table.KeyOf(Index).Take(length).Select(column => column.TypeIn(Table)));
}

/// <summary>
/// The entries whose first columns equal <paramref name="Prefix"/>, and whose next column lies within the bounds. A span with a bound needs
/// no entries whose next column is null. Values have the kind of their column, but may exceed its length, precision or scale.
/// </summary>
/// <param name="Prefix">A null stands for IS NULL. For an expression, the value is the one that it must have.</param>
internal sealed record IndexSpan(ImmutableArray<SqlValue> Prefix, SpanBound? Lower = null, SpanBound? Upper = null)
{
    public static IndexSpan All { get; } = new([]);

    /// <summary>True if no entries are needed whose next column is null, also without a bound.</summary>
    public bool SkipsNulls { get; init; }
}

/// <summary>An end of a span. The lower one has the lesser value, also in a descending part.</summary>
/// <param name="Value">Never null.</param>
internal readonly record struct SpanBound(SqlValue Value, bool Inclusive);

/// <summary>A comparison of a column with values of its own type.</summary>
/// <param name="Column">The position of the column in the table.</param>
/// <param name="Values">Not null. There is one, except that an equality may have several, of which the column equals any.</param>
internal sealed record ColumnCondition(int Column, KeyComparison Comparison, ImmutableArray<SqlValue> Values);
