using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views that list sequences.</summary>
internal static class SequenceViews
{
    public static SystemTable[] Create() => [OfCatalog(), OfStandard()];

    // A system table is computed from the catalog alone, which has no counters.
    private static SystemTable OfCatalog() =>
        new SystemTableBuilder<CatalogSequence>(12048, "pg_sequences", """
            schemaname sequencename sequenceowner:name data_type:regtype start_value min_value max_value increment_by:int8 cycle:bool
            cache_size last_value:int8
            """)
            .With("schemaname", static one => one.Schema)
            .With("sequencename", static one => one.Name)
            .WithContext("sequenceowner", static (_, context) => context.User)
            .With("data_type", static one => TypeNames.Oid(one.Type))
            .With("start_value", static one => one.Spec.Start)
            .With("min_value", static one => one.Limits.Min)
            .With("max_value", static one => one.Limits.Max)
            .With("increment_by", static one => one.Spec.Increment)
            .With("cycle", static one => one.Cycles)
            .With("cache_size", static one => one.Spec.Cache ?? 1)
            .With("last_value", static _ => throw SqlException.Unsupported("the column last_value of pg_sequences"))
            .Of(static catalog => catalog.Objects.Sequences);

    private static SystemTable OfStandard() =>
        new SystemTableBuilder<CatalogSequence>(13386, "information_schema.sequences", """
            sequence_catalog sequence_schema sequence_name:name data_type:varchar numeric_precision numeric_precision_radix
            numeric_scale:int4 start_value minimum_value maximum_value increment cycle_option:varchar
            """)
            .WithContext("sequence_catalog", static (_, context) => context.Database)
            .With("sequence_schema", static one => one.Schema)
            .With("sequence_name", static one => one.Name)
            .With("data_type", static one => one.Type.Name)
            .With("numeric_precision", static one => 8 * one.Type.Behavior.Length)
            .WithConstant(2, "numeric_precision_radix").WithConstant(0, "numeric_scale")
            .With("start_value", static one => $"{one.Spec.Start}")
            .With("minimum_value", static one => $"{one.Limits.Min}")
            .With("maximum_value", static one => $"{one.Limits.Max}")
            .With("increment", static one => $"{one.Spec.Increment}")
            .With("cycle_option", static one => one.Cycles ? "YES" : "NO")
            .Of(static catalog => catalog.Objects.Sequences.Where(static one => !one.IsIdentity));
}
