using Microsoft.AspNetCore.Authorization;
using OrleansGeo.Rights;

namespace OrleansGeo.Api.Access;

/// <summary>The rights of a key, in ascending order. Each right includes those before it.</summary>
public enum Right
{
    /// <summary>See the state of the cluster and its metrics, but no rows and no keys of rows.</summary>
    Observe = RightLevel.Observe,

    /// <summary>Read rows and schemas.</summary>
    Read = RightLevel.Read,

    /// <summary>Write rows. The response to a write shows the row, so this right includes reading.</summary>
    Write = RightLevel.Write,

    /// <summary>Change schemas. For all databases, also create and drop databases, and operate ranges and nodes.</summary>
    Admin = RightLevel.Admin,
}

/// <summary>
/// The right that an endpoint needs. It is metadata of the endpoint, so that the access check, the OpenAPI description and a test for
/// endpoints without a right all use the same value.
/// </summary>
public sealed class EndpointRight : IAuthorizationRequirement
{
    private EndpointRight(Right? right, bool isOfDatabase)
    {
        Right = right;
        IsOfDatabase = isOfDatabase;
    }

    /// <summary>No right: all callers may use the endpoint, without a key.</summary>
    public static EndpointRight Open { get; } = new(null, false);

    /// <summary>Any API key. The endpoint itself checks the right that the content of a request needs.</summary>
    public static EndpointRight AnyKey { get; } = new(Access.Right.Observe, false) { IsAnyKey = true };

    /// <summary>See the state of the cluster.</summary>
    public static EndpointRight Observe { get; } = new(Access.Right.Observe, false);

    /// <summary>Read the database that the path names as <c>{db}</c>.</summary>
    public static EndpointRight Read { get; } = new(Access.Right.Read, true);

    /// <summary>Write rows in that database.</summary>
    public static EndpointRight Write { get; } = new(Access.Right.Write, true);

    /// <summary>Change the tables of that database.</summary>
    public static EndpointRight Admin { get; } = new(Access.Right.Admin, true);

    /// <summary>Read all databases.</summary>
    public static EndpointRight ReadAll { get; } = new(Access.Right.Read, false);

    /// <summary>Create and drop databases, and operate the cluster.</summary>
    public static EndpointRight AdminAll { get; } = new(Access.Right.Admin, false);

    /// <summary>The right; null if no key is needed.</summary>
    public Right? Right { get; }

    /// <summary>
    /// True if the right is needed only for the database that the path names as <c>{db}</c>; false if it is needed for all databases.
    /// </summary>
    public bool IsOfDatabase { get; }

    /// <summary>True if every key has the right, whichever its grants are.</summary>
    public bool IsAnyKey { get; private init; }

    /// <summary>Returns the right of an endpoint that needs the same as an operation of the store.</summary>
    internal static EndpointRight Of(StoreRight needed) => needed.Level switch
    {
        RightLevel.Observe => Observe,
        RightLevel.Read => needed.Database is null ? ReadAll : Read,
        RightLevel.Write => Write,
        _ => needed.Database is null ? AdminAll : Admin,
    };

    /// <summary>Describes the right for users.</summary>
    public string Describe(string database) => Right switch
    {
        null => "no key",
        _ when IsAnyKey => "a key with the right that the operation in the body needs",
        Access.Right.Observe => "the right to observe",
        var right => $"the right to {right.ToString()!.ToLowerInvariant()} {(IsOfDatabase ? database : "all databases")}",
    };
}

/// <summary>Declares the rights that endpoints need.</summary>
public static class EndpointRights
{
    /// <summary>
    /// Returns true for a request to an endpoint that declares its right, or to no endpoint. Routing's own endpoints, which reject a method
    /// or a media type, have no route and do nothing else.
    /// </summary>
    internal static bool IsDeclared(HttpContext http) =>
        http.GetEndpoint() is not RouteEndpoint endpoint || endpoint.Metadata.GetMetadata<EndpointRight>() is not null;

    /// <summary>
    /// Declares the right that an endpoint needs. The endpoint is then protected like those of the REST interface: with limits per caller,
    /// and without API keys also against web pages of other origins.
    /// </summary>
    public static TBuilder Needs<TBuilder>(this TBuilder endpoint, EndpointRight right)
        where TBuilder : IEndpointConventionBuilder
    {
        endpoint.WithMetadata(right).Finally(EndpointGuard.Protect);
        return right.Right is null ? endpoint.AllowAnonymous() : endpoint;
    }
}
