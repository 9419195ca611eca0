using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Catalog;

/// <summary>The definition of a view.</summary>
/// <param name="Query">The text of its query. All objects have their present names and their schemas.</param>
internal sealed record SqlView(string Query, CheckOption CheckOption);
