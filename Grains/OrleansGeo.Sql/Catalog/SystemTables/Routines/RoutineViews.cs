using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The views of information_schema for the functions and procedures of the database.</summary>
internal static class RoutineViews
{
    public static SystemTable[] Create() => [Routines(), Parameters()];

    private static SystemTable Routines() => new SystemTableBuilder<CatalogRoutine>(13377, "information_schema.routines", """
        specific_catalog specific_schema specific_name routine_catalog routine_schema routine_name:name routine_type:varchar
        module_catalog module_schema module_name udt_catalog udt_schema udt_name:name data_type:varchar character_maximum_length
        character_octet_length:int4 character_set_catalog character_set_schema character_set_name collation_catalog collation_schema
        collation_name:name numeric_precision numeric_precision_radix numeric_scale datetime_precision:int4 interval_type:varchar
        interval_precision:int4 type_udt_catalog type_udt_schema type_udt_name scope_catalog scope_schema scope_name:name
        maximum_cardinality:int4 dtd_identifier:name routine_body routine_definition external_name external_language parameter_style
        is_deterministic sql_data_access is_null_call sql_path schema_level_routine:varchar max_dynamic_result_sets:int4
        is_user_defined_cast is_implicitly_invocable security_type:varchar to_sql_specific_catalog to_sql_specific_schema
        to_sql_specific_name:name as_locator:varchar created last_altered:timestamptz new_savepoint_level is_udt_dependent
        result_cast_from_data_type result_cast_as_locator:varchar result_cast_char_max_length result_cast_char_octet_length:int4
        result_cast_char_set_catalog result_cast_char_set_schema result_cast_char_set_name result_cast_collation_catalog
        result_cast_collation_schema result_cast_collation_name:name result_cast_numeric_precision result_cast_numeric_precision_radix
        result_cast_numeric_scale result_cast_datetime_precision:int4 result_cast_interval_type:varchar
        result_cast_interval_precision:int4 result_cast_type_udt_catalog result_cast_type_udt_schema result_cast_type_udt_name
        result_cast_scope_catalog result_cast_scope_schema result_cast_scope_name:name result_cast_maximum_cardinality:int4
        result_cast_dtd_identifier:name
        """)
        .WithRoutine(static one => one)
        .WithSignatureType("type_udt", static one => one.Syntax.IsProcedure ? null : one.Result)
        .WithContext("routine_catalog", static (_, context) => context.Database)
        .With("routine_schema", static one => one.Schema)
        .With("routine_name", static one => one.Syntax.Name)
        .With("routine_type", static one => one.Syntax.Aggregate is null ? one.Syntax.Kind.ToUpperInvariant() : null)
        .With("dtd_identifier", static one => one.Syntax.IsProcedure ? null : "0")
        .With("routine_body", static one => one.Syntax.Language == RoutineSyntax.Sql ? "SQL" : "EXTERNAL")
        .With("routine_definition", static one => one.Syntax.Body)
        .With("external_language", static one => one.Syntax.Language.ToUpperInvariant())
        .With("is_deterministic", static one => WordOf(one.Syntax.Volatility == Volatility.Immutable))
        .With("is_null_call", static one => one.Syntax.IsProcedure ? null : WordOf(one.Syntax.IsStrict))
        .With("security_type", static one => one.Syntax.IsSecurityDefiner ? "DEFINER" : "INVOKER")
        .WithConstant("GENERAL", "parameter_style").WithConstant("MODIFIES", "sql_data_access").WithConstant(0, "max_dynamic_result_sets")
        .WithConstant("YES", "schema_level_routine").WithConstant("NO", "as_locator", "is_udt_dependent")
        .Of(static catalog => catalog.Objects.Routines.Own);

    private static SystemTable Parameters() => new SystemTableBuilder<ParameterRow>(13334, "information_schema.parameters", """
        specific_catalog specific_schema specific_name:name ordinal_position:int4 parameter_mode is_result as_locator:varchar
        parameter_name:name data_type:varchar character_maximum_length character_octet_length:int4 character_set_catalog
        character_set_schema character_set_name collation_catalog collation_schema collation_name:name numeric_precision
        numeric_precision_radix numeric_scale datetime_precision:int4 interval_type:varchar interval_precision:int4 udt_catalog udt_schema
        udt_name scope_catalog scope_schema scope_name:name maximum_cardinality:int4 dtd_identifier:name parameter_default:varchar
        """)
        .WithRoutine(static one => one.Routine)
        .WithSignatureType("udt", static one => one.Parameter.Type)
        .With("ordinal_position", static one => one.Number)
        .With("dtd_identifier", static one => $"{one.Number}")
        .With("parameter_mode", static one => (one.Parameter.IsInput ? "IN" : "") + (one.Parameter.IsOutput ? "OUT" : ""))
        .With("parameter_name", static one => one.Parameter.Name)
        .WithCatalog("parameter_default", static (one, catalog) => RoutineTexts.DefaultOf(one.Parameter, catalog))
        .WithConstant("NO", "is_result", "as_locator")
        .Of(static catalog => catalog.Objects.Routines.Own.SelectMany(
            static routine => routine.Syntax.Parameters.Select((parameter, i) => new ParameterRow(routine, parameter, i + 1))));

    private static SystemTableBuilder<T> WithRoutine<T>(this SystemTableBuilder<T> view, Func<T, CatalogRoutine> routine) => view
        .WithContext("specific_catalog", static (_, context) => context.Database)
        .With("specific_schema", item => routine(item).Schema)
        .With("specific_name", item => SpecificNameOf(routine(item)));

    private static SystemTableBuilder<T> WithSignatureType<T>(this SystemTableBuilder<T> view, string prefix, Func<T, DeclaredType?> type)
    {
        return view
            .WithCatalog("data_type", (item, catalog) => Find(item, catalog)?.DataType)
            .WithContext($"{prefix}_catalog", (item, context) => type(item) is null ? null : context.Database)
            .WithCatalog($"{prefix}_schema", (item, catalog) => Find(item, catalog)?.Schema)
            .WithCatalog($"{prefix}_name", (item, catalog) => Find(item, catalog)?.Name);

        SignatureType? Find(T item, CatalogSnapshot catalog) => type(item) is { } declared ? SignatureType.Of(declared, catalog) : null;
    }

    // A long name is cut so that the oid still fits.
    private static string SpecificNameOf(CatalogRoutine routine)
    {
        var suffix = $"_{routine.Oid}";
        return NameLength.Truncate(suffix + routine.Syntax.Name)[suffix.Length..] + suffix;
    }

    private static string WordOf(bool flag) => flag ? "YES" : "NO";

    private sealed record ParameterRow(CatalogRoutine Routine, RoutineParameter Parameter, int Number);
}
