using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The table pg_proc.</summary>
internal static class RoutineTable
{
    public static SystemTable Create() =>
        new SystemTableBuilder<CatalogRoutine>(CatalogRoutine.TableOid, "pg_proc", """
            oid:oid proname:name pronamespace proowner prolang:oid procost prorows:float4 provariadic:oid prosupport:regproc prokind:char
            prosecdef proleakproof proisstrict proretset:bool provolatile proparallel:char pronargs pronargdefaults:int2 prorettype:oid
            proargtypes:oidvector proallargtypes:_oid proargmodes:_char proargnames:_text proargdefaults:text protrftypes:_oid prosrc
            probin prosqlbody:text proconfig proacl:_text
            """)
            .With("oid", static one => one.Oid)
            .With("proname", static one => one.Syntax.Name)
            .WithCatalog("pronamespace", static (one, catalog) => catalog.Objects.SchemaOids[one.Schema])
            .WithConstant(BuiltInObjects.RoleOid, "proowner")
            .With("prolang", static one => ExtensionTables.OidOfLanguage(one.Syntax.Language))
            .WithContext("procost", static (one, context) => SqlType.Real.Parse(one.Syntax.Cost ?? "100", context))
            .WithContext("prorows", static (one, context) =>
                SqlType.Real.Parse(one.Syntax.ReturnsSet ? one.Syntax.Rows ?? "1000" : "0", context))
            .With("prokind", static one => one.Syntax.Kind[0])
            .With("prosecdef", static one => one.Syntax.IsSecurityDefiner)
            .With("proleakproof", static one => one.Syntax.IsLeakproof)
            .With("proisstrict", static one => one.Syntax.IsStrict)
            .With("proretset", static one => one.Syntax.ReturnsSet)
            .With("provolatile", static one => char.ToLowerInvariant(one.Syntax.Volatility.ToString()[0]))
            .With("proparallel", static one => one.Syntax.Parallel[0])
            .WithCatalog("prorettype", static (one, catalog) => SignatureType.Of(one.Result, catalog).Oid)
            .With("prosrc", static one => one.Syntax.Body)
            .With("proconfig", static one => SettingsOf(one.Syntax))
            .WithParameters()
            .WithOidKey("oid", static (objects, oid) => objects.Routines.ByOid[oid])
            .WithNameKey("proname", static (objects, name) => objects.Routines.ByName[name])
            .Of(static catalog => catalog.Objects.Routines.All);

    private static SystemTableBuilder<CatalogRoutine> WithParameters(this SystemTableBuilder<CatalogRoutine> table) => table
        .With("pronargs", static one => one.Inputs.Count())
        .With("pronargdefaults", static one => one.Inputs.Count(static input => input.Default is not null))
        .WithCatalog("provariadic", static (one, catalog) =>
            one.Inputs.LastOrDefault() is { Mode: ParameterMode.Variadic } last ? SignatureType.Of(last.Type, catalog).ElementOid : 0)
        .WithCatalog("proargtypes", static (one, catalog) => OidsOf(one.Inputs, catalog))
        .WithCatalog("proallargtypes", static (one, catalog) => HasModes(one) ? OidsOf(one.Syntax.Parameters, catalog) : null)
        .With("proargmodes", static one => HasModes(one) ? one.Syntax.Parameters.Select(static each => $"{(char)each.Mode}") : null)
        .With("proargnames", static one => NamesOf(one.Syntax.Parameters))
        .WithCatalog("proargdefaults", DefaultsOf);

    private static bool HasModes(CatalogRoutine routine) => routine.Syntax.Parameters.Any(static one => one.Mode != ParameterMode.In);

    private static IEnumerable<int> OidsOf(IEnumerable<RoutineParameter> parameters, CatalogSnapshot catalog) =>
        parameters.Select(one => (int)SignatureType.Of(one.Type, catalog).Oid);

    private static IEnumerable<string>? NamesOf(ImmutableArray<RoutineParameter> parameters) =>
        parameters.All(static one => one.Name is null) ? null : parameters.Select(static one => one.Name ?? "");

    private static string? DefaultsOf(CatalogRoutine routine, CatalogSnapshot catalog)
    {
        var defaults = routine.Inputs.Select(one => RoutineTexts.DefaultOf(one, catalog)).OfType<string>().ToList();
        return defaults.Count == 0 ? null : string.Join(", ", defaults);
    }

    private static string[]? SettingsOf(RoutineSyntax routine)
    {
        var all = routine.Settings.Select(static one => $"{SessionSettings.DisplayName(one.Name)}={one.Value}").ToList();
        if (routine.SearchPath is { } path)
        {
            var schemas = (SearchPath.TrySplit(path) ?? []).Select(Identifiers.Quote).DefaultIfEmpty("\"\"");
            all.Insert(0, $"{SearchPath.Setting}={string.Join(", ", schemas)}");
        }

        return all.Count == 0 ? null : [.. all];
    }
}
