namespace OrleansGeo.Schema.Drafts;

/// <summary>Gives a record a definition with the same name, stored columns and indexes, or drops it. REST has no such request.</summary>
/// <param name="Planned">The record from which the change was computed.</param>
/// <param name="Next">Its next definition; null to drop it.</param>
internal sealed record DefinitionChange(TableDescriptor Planned, TableSpec? Next)
{
    public TableRef Table => new(Planned.Database, Planned.Spec.Name);

    /// <summary>The id of a routine that leaves the record because of its new name, and its new place. Its users follow it.</summary>
    public (int Id, RoutinePlace Place)? Moved { get; init; }
}

/// <summary>The stored name of a record of routines, and the id of one of them.</summary>
internal sealed record RoutinePlace(string Record, int Id);
