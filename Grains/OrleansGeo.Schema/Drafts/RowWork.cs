using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Does the same as <see cref="ITreeRunner.EvaluateAsync"/>, in the transaction and the session of a draft.</summary>
internal delegate Task<GeoError?> DraftEvaluator(RequestState scope, int rows, Func<TreeEvaluation, ValueTask> work);

/// <summary>Work on the rows of a table that must succeed before a change can be published. Closed.</summary>
internal abstract record RowWork
{
    private RowWork(TableDescriptor table) => Table = table;

    /// <summary>The table as it is right after the change.</summary>
    public TableDescriptor Table { get; }

    /// <summary>The tables whose rows the work reads.</summary>
    public virtual IEnumerable<TableDescriptor> Tables => [Table];

    /// <summary>Gives each row its entry in the index with an id.</summary>
    public sealed record BuildIndex(TableDescriptor Table, long Index) : RowWork(Table);

    /// <summary>Fills a table that replaces another one.</summary>
    /// <param name="Table">The successor.</param>
    /// <param name="Former">The table that it replaces.</param>
    /// <param name="Origins">One for each column of the successor.</param>
    /// <param name="NumberIndex">An index id that the successor does not use.</param>
    public sealed record Replace(
        TableDescriptor Table, TableDescriptor Former, ImmutableArray<ColumnOrigin> Origins, long NumberIndex) : RowWork(Table)
    {
        /// <summary>False if the successor begins without rows.</summary>
        public bool CopiesRows { get; init; }

        public override IEnumerable<TableDescriptor> Tables => [Table, Former];
    }

    /// <summary>Sets the new counter of a sequence from its former one, which belongs to the column at a position.</summary>
    public sealed record ContinueCounter(TableDescriptor Table, TableDescriptor Former, int Position = 0) : RowWork(Table)
    {
        public override IEnumerable<TableDescriptor> Tables => [Table, Former];
    }

    /// <summary>Tests each row for a constraint.</summary>
    public sealed record TestRows(TableDescriptor Table, NewConstraint Constraint) : RowWork(Table)
    {
        public override IEnumerable<TableDescriptor> Tables => [Table, .. Constraint.OtherTables];
    }
}
