namespace OrleansGeo.Localities;

/// <summary>One kind of change in a table.</summary>
/// <param name="Table">The table.</param>
/// <param name="Kind">The kind.</param>
/// <param name="Columns">The positions of the columns that an update names.</param>
internal sealed record TableEvent(TableDescriptor Table, TriggerEvent Kind, ImmutableArray<int> Columns)
{
    /// <summary>True if it is the action of a foreign key.</summary>
    public bool IsOfAction { get; init; }
}

/// <summary>
/// Fires the triggers for the writes of one request or statement, in their transaction. SQL implements it. A row has its columns by
/// position, and is null if the change has none. After an error, the caller must undo its writes. See docs/adr/0081.
/// </summary>
internal interface ITriggerRun : ITreeRunner
{
    /// <summary>Fires the triggers that precede a statement, unless it has begun this kind of change already.</summary>
    Task<GeoError?> BeginAsync(TableEvent change);

    /// <summary>Fires the triggers that precede the change of a row. They may assign to the new row.</summary>
    Task<(bool IsSkipped, GeoError? Error)> FireBeforeAsync(TableEvent change, Datum[]? old, Datum[]? next);

    /// <summary>Notes a changed row for its AFTER triggers. Only <see cref="FireUntilAsync"/> needs its position.</summary>
    Task<GeoError?> NoteRowAsync(TableEvent change, Datum[]? old, Datum[]? next, int position);

    /// <summary>Does the same for the end of a kind of change, after the row at a position. A later end replaces an earlier one.</summary>
    Task<GeoError?> NoteEndAsync(TableEvent change, int position);

    /// <summary>Fires the AFTER triggers that precede the foreign keys of the row at a position.</summary>
    Task<GeoError?> FireUntilAsync(int position);

    /// <summary>Fires the remaining AFTER triggers.</summary>
    Task<GeoError?> FinishAsync();
}
