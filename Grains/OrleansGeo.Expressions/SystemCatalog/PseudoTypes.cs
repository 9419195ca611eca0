namespace OrleansGeo.Expressions;

/// <summary>The types that only the signatures of functions have. No value has one.</summary>
internal static class PseudoTypes
{
    /// <summary>Those that pg_type lists. Each takes its length and its other properties from void or record.</summary>
    public static ImmutableArray<BuiltInType> Rows { get; } =
    [
        Describe(2277, "anyarray", 2296, 2502), Describe(2279, "trigger", 2300), Describe(2283, "anyelement", 2312),
        Describe(2776, "anynonarray", 2777), Describe(3500, "anyenum", 3504), Describe(3838, "event_trigger", 3594),
        Describe(5077, "anycompatible", 5086), Describe(5078, "anycompatiblearray", 5088, 5090),
    ];

    public static ImmutableArray<BuiltInObject> All { get; } =
    [
        new(2275, "cstring"), new(2276, "\"any\""), new(2281, "internal"), new(3614, "tsvector"), new(3615, "tsquery"),
        .. Rows.Select(static row => new BuiltInObject(row.Oid, row.Name)),
    ];

    public static string? NameOf(long oid) => All.FirstOrDefault(one => one.Oid == oid)?.Name;

    public static BuiltInObject? Find(string name) => All.FirstOrDefault(one => one.Name == name);

    private static BuiltInType Describe(long oid, string name, long input, long receive = 0) => new(
        oid, name, receive == 0 ? SqlType.Void : SqlType.Record, new(input, $"{name}_in", "cstring", name),
        new(receive, $"{name}_recv", "internal", name));
}
