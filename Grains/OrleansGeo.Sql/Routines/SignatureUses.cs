using OrleansGeo.Schema;

namespace OrleansGeo.Sql;

/// <summary>Makes routines depend on the types and tables of their parameters and results. As in PostgreSQL, bodies do not.</summary>
internal static class SignatureUses
{
    /// <summary>Returns a record with other routines, and with their uses.</summary>
    public static TableSpec With(TableSpec record, ImmutableArray<RoutineSpec> routines, DefinitionCatalog catalog)
    {
        record = record with { Routines = routines };
        var uses =
            from routine in routines
            from name in StoredRoutines.NamesInSignature(record, routine.Id)
            where catalog.HasTable(name)
            select new ObjectUse(catalog.InfoOf(name).Identity, ObjectUse.Whole, UserKind.Routine, routine.Id);
        return record with { Uses = [.. uses.Distinct()] };
    }
}
