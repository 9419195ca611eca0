namespace OrleansGeo.Expressions;

/// <summary>The most that a text may do with advisory locks.</summary>
internal enum AdvisoryUse
{
    None,
    Releases,
    Takes,
}

/// <summary>One overload of a function of advisory locks. That without parameters releases all locks of the session.</summary>
internal sealed class AdvisoryFunction(string name, ImmutableArray<SqlType> parameters, SqlType result)
    : GatewayFunction(name, parameters, result, hasEffects: true)
{
    public bool Unlocks { get; private init; }

    public bool Waits { get; private init; }

    public bool IsShared { get; private init; }

    public bool IsOfTransaction { get; private init; }

    /// <summary>Returns what the function with a name does.</summary>
    public static AdvisoryUse UseOf(string name) => name switch
    {
        _ when name.StartsWith("pg_advisory_unlock", StringComparison.Ordinal) => AdvisoryUse.Releases,
        _ when name.StartsWith("pg_advisory_", StringComparison.Ordinal) => AdvisoryUse.Takes,
        _ when name.StartsWith("pg_try_advisory_", StringComparison.Ordinal) => AdvisoryUse.Takes,
        _ => AdvisoryUse.None,
    };

    public static void AddAllTo(FunctionCatalog catalog)
    {
        catalog.Add(new AdvisoryFunction("pg_advisory_unlock_all", [], SqlType.Void) { Unlocks = true });
        foreach (var key in (ImmutableArray<SqlType>[])[[SqlType.BigInt], [SqlType.Integer, SqlType.Integer]])
        {
            Add(catalog, key, isShared: false);
            Add(catalog, key, isShared: true);
        }
    }

    private static void Add(FunctionCatalog catalog, ImmutableArray<SqlType> key, bool isShared)
    {
        var mode = isShared ? "_shared" : "";
        catalog.Add(new AdvisoryFunction($"pg_advisory_unlock{mode}", key, SqlType.Boolean) { Unlocks = true, IsShared = isShared });
        foreach (var (waits, isOfTransaction) in ((bool, bool)[])[(true, false), (true, true), (false, false), (false, true)])
        {
            var name = $"pg_{(waits ? "" : "try_")}advisory_{(isOfTransaction ? "xact_" : "")}lock{mode}";
            catalog.Add(new AdvisoryFunction(name, key, waits ? SqlType.Void : SqlType.Boolean)
            {
                Waits = waits,
                IsShared = isShared,
                IsOfTransaction = isOfTransaction,
            });
        }
    }
}
