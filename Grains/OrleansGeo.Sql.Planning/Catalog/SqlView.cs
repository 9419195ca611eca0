using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The definition of a view.</summary>
/// <param name="Query">The text of its query. All objects have their present names and their schemas.</param>
internal sealed record SqlView(string Query, CheckOption CheckOption = CheckOption.None)
{
    /// <summary>The routines that the query has found at its creation; null until it is stored. A later overload takes no call.</summary>
    public IReadOnlySet<(string Schema, string Name, int Id)>? Routines { get; init; }

    /// <summary>The ids of the routines of some calls, by their offsets. A renamed function takes no call of another one.</summary>
    public ImmutableDictionary<int, int> Calls { get; init; } = [];

    /// <summary>The collations that the query has found at its creation.</summary>
    public ImmutableArray<Collation> Collations { get; init; } = [];

    public bool MayCall(SqlRoutine routine, int offset) => Calls.GetValueOrDefault(offset, routine.Id) == routine.Id
        && Routines?.Contains((routine.Schema, routine.Syntax.Name, routine.Id)) != false;
}
