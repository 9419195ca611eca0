namespace OrleansGeo.TestRunner;

/// <summary>
/// The names of the units that <c>./geo check</c> chooses. A group is either the tests of one class in the default tier, with the full name
/// of the class, or one method of the long tier, as <c>Class/Method</c>. The check can then skip a slow method and run the others.
/// </summary>
internal static class TestGroup
{
    public static bool IsLong(string group) => group.Contains('/', StringComparison.Ordinal);

    public static string ClassOf(string group) => group.Split('/')[0];

    public static string ProjectOf(string group) => string.Join('.', group.Split('.').Take(3));

    /// <summary>Returns the query of xunit that selects the tests of a group.</summary>
    public static string QueryOf(string group)
    {
        var dot = group.LastIndexOf('.');
        return $"/*/{group[..dot]}/{group[(dot + 1)..]}{(IsLong(group) ? "" : "/*/[Tier!=long]")}";
    }
}
