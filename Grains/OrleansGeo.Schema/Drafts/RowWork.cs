using OrleansGeo.Schema.Operations;

namespace OrleansGeo.Schema.Drafts;

/// <summary>Work on the rows of a table that must succeed before a change can be published. Closed.</summary>
internal abstract record RowWork
{
    private RowWork(TableInfo table) => Table = table;

    /// <summary>The table as it is right after the change.</summary>
    public TableInfo Table { get; }

    /// <summary>The tables whose rows the work reads.</summary>
    public virtual IEnumerable<TableInfo> Tables => [Table];

    /// <summary>Gives each row its entry in the index with an id.</summary>
    public sealed record BuildIndex(TableInfo Table, long Index) : RowWork(Table);

    /// <summary>Tests each row for a constraint.</summary>
    public sealed record TestRows(TableInfo Table, NewConstraint Constraint) : RowWork(Table)
    {
        public override IEnumerable<TableInfo> Tables => [Table, .. Constraint.OtherTables];
    }
}
