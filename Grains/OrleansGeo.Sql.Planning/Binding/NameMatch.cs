using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// A way in which a name can match a column. A later way counts only if the earlier ones find nothing in any scope. So the implicit column
/// that a table gets with a new locality never takes a name from another column.
/// </summary>
/// <param name="IgnoresCase">Unlike in PostgreSQL, because tables that the SDK creates have columns such as <c>createdAt</c>.</param>
/// <param name="IsImplicit">Whether it matches only the implicit columns, or only the others.</param>
internal readonly record struct NameMatch(bool IgnoresCase, bool IsImplicit)
{
    private static readonly ImmutableArray<NameMatch> s_all = [Exact, new(true, false), new(false, true), new(true, true)];
    private static readonly ImmutableArray<NameMatch> s_quoted = s_all.RemoveAll(static match => match.IgnoresCase);

    /// <summary>The only way that PostgreSQL has.</summary>
    public static NameMatch Exact => default;

    /// <summary>Returns the ways for a name, beginning with <see cref="Exact"/>.</summary>
    public static ImmutableArray<NameMatch> Of(Identifier name) => name.IsQuoted ? s_quoted : s_all;

    /// <summary>Returns the matches of the first way that has some. Two are enough to show that a name is ambiguous.</summary>
    public static List<T> FindBest<T>(Identifier name, Func<NameMatch, IEnumerable<T>> find) =>
        Of(name).Select(match => find(match).Take(2).ToList()).FirstOrDefault(static found => found.Count > 0) ?? [];

    public bool Accepts(string name, string column, bool isImplicit) =>
        isImplicit == IsImplicit && column.Equals(name, IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);
}
