namespace OrleansGeo.Expressions;

/// <summary>
/// A volatile function whose value the gateway computes, and may wait for. The executor makes each <see cref="GatewayCall"/>
/// outside of the evaluation, and only where its value is needed. A new one needs a line here, and one in GatewayCalls.
/// </summary>
/// <param name="hasEffects">
/// True if a call does more than return a value. It is then made for one row at a time, and only for the rows that the statement needs.
/// </param>
internal class GatewayFunction(
    string name, ImmutableArray<SqlType> parameters, SqlType result, bool hasEffects, FunctionTraits traits = FunctionTraits.None)
    : Routine(name, parameters, result, traits | FunctionTraits.Volatile)
{
    public const string Sleep = "pg_sleep";
    public const string SetConfig = "set_config";
    public const string BackendPid = "pg_backend_pid";
    public const string BlockingPids = "pg_blocking_pids";
    public const string CancelBackend = "pg_cancel_backend";
    public const string TerminateBackend = "pg_terminate_backend";

    /// <summary>The result of a function of the type void.</summary>
    public static SqlValue Void => SqlValue.Text("");

    public bool HasEffects => hasEffects;

    public static void AddTo(FunctionCatalog catalog)
    {
        catalog.Add(new GatewayFunction(Sleep, [SqlType.Double], SqlType.Void, hasEffects: true));
        catalog.Add(new GatewayFunction(BackendPid, [], SqlType.Integer, hasEffects: false));
        catalog.Add(new GatewayFunction(BlockingPids, [SqlType.Integer], SqlType.Integer.ToArray(), hasEffects: false));
        catalog.Add(new GatewayFunction(CancelBackend, [SqlType.Integer], SqlType.Boolean, hasEffects: true));
        catalog.Add(new GatewayFunction(TerminateBackend, [SqlType.Integer], SqlType.Boolean, hasEffects: true));
        catalog.Add(new GatewayFunction(TerminateBackend, [SqlType.Integer, SqlType.BigInt], SqlType.Boolean, hasEffects: true));
        catalog.Add(new GatewayFunction(
            SetConfig, [SqlType.Text, SqlType.Text, SqlType.Boolean], SqlType.Text, hasEffects: true, FunctionTraits.AcceptsNulls));
        AdvisoryFunction.AddAllTo(catalog);
    }
}
