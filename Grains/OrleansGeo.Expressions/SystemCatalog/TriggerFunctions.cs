namespace OrleansGeo.Expressions;

/// <summary>The built-in functions about triggers.</summary>
internal static class TriggerFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("pg_get_triggerdef", [SqlType.Oid], SqlType.Text, Describe, FunctionTraits.ReadsDefinitions);
        catalog.Add("pg_get_triggerdef", [SqlType.Oid, SqlType.Boolean], SqlType.Text, Describe, FunctionTraits.ReadsDefinitions);
        catalog.Add("pg_trigger_depth", [], SqlType.Integer, Depth, FunctionTraits.ReadsSession);
    }

    private static SqlValue Describe(Invocation call) =>
        SqlValue.Text(CatalogFunctions.CatalogOf(call.Context).DescribeTrigger(call[0].AsInt64, call.Count > 1 && call[1].IsTrue));

    private static SqlValue Depth(Invocation call) => SqlValue.Int64(call.Context.TriggerDepth);
}
