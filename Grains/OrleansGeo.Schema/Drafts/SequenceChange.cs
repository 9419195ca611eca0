namespace OrleansGeo.Schema.Drafts;

/// <summary>A change of a sequence. REST has no such request. Closed.</summary>
internal abstract record SequenceChange
{
    private SequenceChange(TableRef table) => Table = table;

    /// <summary>The name of the sequence, or of the table of a serial or identity column.</summary>
    public TableRef Table { get; }

    /// <summary>Gives it other options, and a new counter, so that a rollback returns to the former one.</summary>
    /// <param name="Table">The sequence, or the table of an identity.</param>
    /// <param name="Planned">Its column when the change was planned.</param>
    /// <param name="Counter">Its column afterwards. Without a restart value, the new counter continues the former one.</param>
    public sealed record SetOptions(TableRef Table, ColumnSpec Planned, ColumnSpec Counter) : SequenceChange(Table);

    /// <summary>Lets a new sequence continue after the last value of the column at a position of a table.</summary>
    public sealed record Continue(TableRef Table, TableDescriptor Former, int Position) : SequenceChange(Table);

    /// <summary>Gives it to a column of a table in its database, or to none.</summary>
    public sealed record SetOwner(TableRef Table, (string Table, string Column)? Owner) : SequenceChange(Table)
    {
        /// <summary>True for a detached serial. The links to the counter of a column find the first sequence that it owns.</summary>
        public bool IsFirst { get; init; }
    }

    /// <summary>Renames the sequence of a serial or identity column.</summary>
    public sealed record RenameSerial(TableRef Table, string Column, string Name) : SequenceChange(Table);

    /// <summary>Gives the sequence of a serial a wider type. It keeps its counter.</summary>
    public sealed record WidenSerial(TableRef Table, ColumnSpec Planned, string Type) : SequenceChange(Table);

    /// <summary>Drops it. Only with <paramref name="Cascades"/>, it removes the defaults that use it.</summary>
    public sealed record Drop(TableDescriptor Planned, bool Cascades) : SequenceChange(new TableRef(Planned.Database, Planned.Spec.Name));
}
