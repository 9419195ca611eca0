namespace OrleansGeo.Sql;

/// <summary>Makes routines depend on the enums and domains of their parameters and results. As in PostgreSQL, bodies do not.</summary>
internal static class SignatureUses
{
    /// <summary>Returns a record with other routines, and with their uses.</summary>
    public static TableSpec With(TableSpec record, ImmutableArray<RoutineSpec> routines, StoreCatalog names)
    {
        record = record with { Routines = routines };
        var uses =
            from routine in StoredRoutines.In(record)
            from type in routine.Syntax.Parameters.Select(static one => one.Type.Type).Append(routine.Syntax.Result?.Type)
            let defined = type?.Schema is { } schema ? names.FindType(schema, type.LocalName)?.Definition : null
            where defined is not null
            select new ObjectUse(TypeRecords.IdOf(defined), ObjectUse.Whole, UserKind.Routine, routine.Id);
        return record with { Uses = [.. uses.Distinct()] };
    }
}
