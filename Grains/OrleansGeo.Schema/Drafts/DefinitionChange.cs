namespace OrleansGeo.Schema.Drafts;

/// <summary>Gives a record a definition with the same name, stored columns and indexes, or drops it. REST has no such request.</summary>
/// <param name="Planned">The record from which the change was computed.</param>
/// <param name="Next">Its next definition; null to drop it.</param>
internal sealed record DefinitionChange(TableInfo Planned, TableSpec? Next)
{
    public TableRef Table => new(Planned.Database, Planned.Spec.Name);
}
