using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Where the values of a column come from when its table is rewritten.</summary>
/// <param name="Position">The position of the column before; -1 for a new one.</param>
internal sealed record ColumnOrigin(int Position)
{
    /// <summary>Computes the value from the row before, whose columns have their positions as ids. Null if the value stays.</summary>
    public Expression? Conversion { get; init; }

    /// <summary>A new column as it was added. The rows get that default, also if the statement then sets another.</summary>
    public ColumnSpec? Added { get; init; }

    /// <summary>True if the sequence of the column continues.</summary>
    public bool KeepsCounter { get; init; }

    /// <summary>True if each row has the value that it had before.</summary>
    public bool KeepsValues => Position >= 0 && Conversion is null;
}

/// <summary>A change that gives a table a successor with other rows. Closed.</summary>
internal abstract record TableReplacement
{
    private TableReplacement(TableDescriptor planned) => Planned = planned;

    /// <summary>The table for which the change was planned.</summary>
    public TableDescriptor Planned { get; }

    public TableRef Table => new(Planned.Database, Planned.Spec.Name);

    /// <summary>Converts each row.</summary>
    /// <param name="Planned">The table.</param>
    /// <param name="Spec">Its next columns, key, indexes and checks. All else stays as the table has it.</param>
    /// <param name="Origins">One for each column of <paramref name="Spec"/>.</param>
    public sealed record Rewrite(TableDescriptor Planned, TableSpec Spec, ImmutableArray<ColumnOrigin> Origins) : TableReplacement(Planned)
    {
        /// <summary>The locality and the goal that the successor gets instead of those of the table.</summary>
        public TableMove Move { get; init; } = new();

        /// <summary>
        /// True for RENAME VALUE. The successor then also takes the triggers and the rule of regions from <see cref="Spec"/>. Its foreign
        /// keys need no test, because the statement converts both of their tables in the same way.
        /// </summary>
        public bool RenamesLabel { get; init; }
    }

    /// <summary>Removes all rows.</summary>
    /// <param name="Planned">The table.</param>
    /// <param name="RestartsSequences">Its sequences begin again.</param>
    /// <param name="Along">The identities of all tables that the statement truncates. No other table may refer to it.</param>
    public sealed record Truncate(
        TableDescriptor Planned, bool RestartsSequences, ImmutableHashSet<long> Along) : TableReplacement(Planned);
}
