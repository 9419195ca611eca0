namespace OrleansGeo.Expressions;

/// <summary>The functions that describe the rows of pg_proc.</summary>
internal static class RoutineFunctions
{
    private const FunctionTraits Traits = FunctionTraits.ReadsDefinitions;

    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add("pg_function_is_visible", [SqlType.Oid], SqlType.Boolean, IsVisible, Traits);
        AddText("pg_get_function_result", Traits, static one => one.Result);
        AddText("pg_get_function_arguments", Traits, static one => one.DescribeParameters(withDefaults: true));
        AddText("pg_get_function_identity_arguments", Traits, static one => one.DescribeParameters(withDefaults: false));
        AddText("pg_get_functiondef", Traits, static one => one.Definition);

        // Every body is stored as a text, which prosrc has.
        AddText("pg_get_function_sqlbody", Traits, static _ => null);
        catalog.Add("to_regproc", [SqlType.Text], SqlType.RegProc, TryFind, Traits);
        catalog.Add("to_regprocedure", [SqlType.Text], SqlType.RegProcedure, TryFind, Traits);
        catalog.Add("oidvectortypes", [SqlType.OidVector], SqlType.Text, ListTypes, Traits);

        void AddText(string name, FunctionTraits traits, Func<IRoutineTexts, string?> text) =>
            catalog.Add(name, [SqlType.Oid], SqlType.Text, call => RoutineOf(call) is { } one ? SqlValue.Text(text(one)) : default, traits);
    }

    private static IRoutineTexts? RoutineOf(Invocation call) => CatalogFunctions.CatalogOf(call.Context).DescribeRoutine(call[0].AsInt64);

    private static SqlValue IsVisible(Invocation call) => RoutineOf(call) is { } routine ? SqlValue.Boolean(routine.IsVisible) : default;

    private static SqlValue TryFind(Invocation call) => ((RegProcBehavior)call.ResultType.Behavior).TryFind(call[0].AsText, call.Context);

    private static SqlValue ListTypes(Invocation call) => SqlValue.Text(
        string.Join(", ", call[0].AsArray.Select(oid => SqlType.RegType.Format(RegTypeBehavior.ValueOf(oid.AsInt64, call.Context)))));
}
