using OrleansGeo.Schema;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// Makes routines depend on the types and tables of their parameters and results, and aggregates also on their functions. As in
/// PostgreSQL, bodies do not.
/// </summary>
internal static class SignatureUses
{
    /// <summary>Returns a record with other routines, and with their uses.</summary>
    public static TableSpec With(TableSpec record, ImmutableArray<RoutineSpec> routines, DefinitionCatalog catalog)
    {
        (record, var names) = (record with { Routines = routines }, catalog.ForQueries());
        var types =
            from routine in StoredRoutines.In(record)
            from name in StoredRoutines.TypesOf(routine)
            let used = catalog.RecordOfType(name) ?? (catalog.HasTable(name) ? catalog.InfoOf(name) : null)
            where used is not null
            select new ObjectUse(used.Identity, ObjectUse.Whole, UserKind.Routine, routine.Id);
        var functions =
            from routine in StoredRoutines.In(record)
            from reference in routine.Syntax.Aggregate?.OwnFunctions ?? []
            let called = RoutineLookup.Find(reference, names)
            select new ObjectUse(
                names.RecordOfRoutines(called.Schema, called.Syntax.Name)!.Identity, called.Id, UserKind.Routine, routine.Id);
        return record with { Uses = [.. types.Concat(functions).Distinct()] };
    }
}
