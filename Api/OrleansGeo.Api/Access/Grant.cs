using OrleansGeo.Rights;

namespace OrleansGeo.Api.Access;

/// <summary>A right of an API key, for one database or for all. As text: <c>read:shop</c>, <c>admin:*</c> or <c>observe</c>.</summary>
/// <param name="Right">The right.</param>
/// <param name="Database">The database; null for all databases and for everything outside databases.</param>
internal readonly record struct Grant(Right Right, string? Database)
{
    /// <summary>The text forms of grants.</summary>
    public const string Forms =
        "observe, read:DATABASE, write:DATABASE or admin:DATABASE, with * for all databases, and a name such as My App as My%20App";

    private StoreRight Granted => new((RightLevel)Right, Database);

    /// <summary>Parses a grant.</summary>
    public static bool TryParse(string text, out Grant grant)
    {
        var parsed = StoreRight.Parse(text);
        grant = new((Right?)parsed?.Level ?? Right.Observe, parsed?.Database);
        return parsed is not null;
    }

    /// <summary>Returns whether the grant allows the use of an endpoint whose path names this database.</summary>
    public bool Allows(EndpointRight endpoint, string? database) =>
        endpoint.Right is not { } right || endpoint.IsAnyKey
        || Granted.Includes(new((RightLevel)right, endpoint.IsOfDatabase ? database : null));

    public override string ToString() => Granted.ToString();
}
