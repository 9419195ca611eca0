using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The table pg_aggregate. It has only the aggregates of users.</summary>
internal static class AggregateTable
{
    private static SqlValue None => SqlValue.Int64(0);

    public static SystemTable Create() => new SystemTableBuilder<CatalogRoutine>(2600, "pg_aggregate", """
        aggfnoid:regproc aggkind:char aggnumdirectargs:int2 aggtransfn aggfinalfn aggcombinefn aggserialfn aggdeserialfn aggmtransfn
        aggminvtransfn aggmfinalfn:regproc aggfinalextra aggmfinalextra:bool aggfinalmodify aggmfinalmodify:char aggsortop aggtranstype:oid
        aggtransspace:int4 aggmtranstype:oid aggmtransspace:int4 agginitval aggminitval:text
        """)
        .WithContext("aggfnoid", static (one, context) => ValueOf(one.Oid, context))
        .WithContext("aggtransfn", static (one, context) => ValueOf(one.Syntax.Aggregate!.Step, context))
        .WithContext("aggfinalfn", static (one, context) => one.Syntax.Aggregate!.Final is { } final ? ValueOf(final, context) : None)
        .WithCatalog("aggtranstype", static (one, catalog) => SignatureType.Of(one.Syntax.Aggregate!.State, catalog).Oid)
        .With("agginitval", static one => one.Syntax.Aggregate!.Initial)
        .WithConstant('n', "aggkind").WithConstant('r', "aggfinalmodify", "aggmfinalmodify")
        .Of(static catalog => catalog.Objects.Routines.Own.Where(static one => one.Syntax.Aggregate is not null));

    private static SqlValue ValueOf(long oid, EvaluationContext context) =>
        ((RegProcBehavior)SqlType.RegProc.Behavior).FromOid(oid, context);

    // pg_proc lacks most built-in functions, so only the name of such a value has a meaning.
    private static SqlValue ValueOf(RoutineReference function, EvaluationContext context) => function.Parameters is null
        ? SqlValue.Object(function.Name.Name.Text, new ObjectOids().Take($"function {function.Name.Name.Text}"))
        : ValueOf(CatalogSnapshot.Of(context).Objects.Routines.Find(function, CatalogSnapshot.Of(context).Path)!.Oid, context);
}
