using OrleansGeo.Expressions;

namespace OrleansGeo.Schema;

/// <summary>Renames indexes and constraints. Rows and entries refer to none of them by its name. Pure.</summary>
internal static class ConstraintNames
{
    public static bool IsRename(TableAlteration alteration) =>
        alteration is TableAlteration.RenameIndex or TableAlteration.RenameCheck or TableAlteration.NamePrimaryKey
            or TableAlteration.RenameForeignKey;

    /// <summary>Returns null if the renamed object exists. The caller must check the constraints of the changed table.</summary>
    public static GeoError? TryApply(TableDescriptor table, TableAlteration alteration, out TableDescriptor changed)
    {
        var spec = table.Spec;
        changed = IndexSteps.Newer(table);
        switch (alteration)
        {
            case TableAlteration.RenameIndex(var index, var name):
                var indexes = spec.Indexes.Select(one => one.Name == index ? one with { Name = name } : one);
                changed = changed with { Spec = spec with { Indexes = [.. indexes] } };
                return spec.Indexes.Any(one => one.Name == index) ? IndexRules.Check(changed.Spec) : Missing(spec, "index", index);
            case TableAlteration.RenameCheck(var check, var name):
                CheckSpec Renamed(CheckSpec one) => one.Name == check ? one with { Name = name } : one;
                changed = changed with
                {
                    Spec = spec with { Checks = [.. spec.Checks.Select(Renamed)] },
                    PendingChecks = [.. table.PendingChecks.Select(pending => pending with { Check = Renamed(pending.Check) })],
                };
                return ConstraintRules.WithPending(table).Checks.Any(one => one.Name == check) ? null : Missing(spec, "check", check);
            case TableAlteration.RenameForeignKey(var key, var name):
                changed = ForeignKeyStates.Change(changed, one => one.Name == key, one => one with { Name = name });
                return spec.ForeignKeys.Any(one => one.Name == key) ? null : ForeignKeyRules.Missing(table, key);
            default:
                changed = changed with { Spec = TableComments.WithKeyName(spec, ((TableAlteration.NamePrimaryKey)alteration).Name) };
                return null;
        }
    }

    private static GeoError Missing(TableSpec table, string kind, string name) =>
        new GeoError(GeoErrorKind.NotFound, $"{kind}-not-found", $"{table.Name} has no {kind} {DatumText.Quote(name)}", "name")
            .WithState(SqlStates.UndefinedObject);
}
