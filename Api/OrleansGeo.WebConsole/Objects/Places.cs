using Microsoft.AspNetCore.Http;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole.Objects;

/// <summary>Lists what "Go to" finds in the databases that the viewer may read.</summary>
internal static class Places
{
    public static async Task<IResult> ListTablesAsync(HttpContext http, ClusterSource source)
    {
        var databases = await ReadAsync(http, source);
        var gap = databases.Error is { } error ? $"Some tables cannot be listed: {error.Detail}" : null;
        return Answer(http, databases.All.SelectMany(TablesOf), gap);
    }

    public static async Task<IResult> ListObjectsAsync(HttpContext http, ClusterSource source)
    {
        var databases = await ReadAsync(http, source);
        var lists = await Task.WhenAll(databases.All.Select(async database =>
            (database.Name, Objects: await ObjectQueries.ListAsync(source.Store, database.Name, http.RequestAborted))));
        var places = lists.SelectMany(
            static list => list.Objects.Value ?? [],
            static (list, one) => new Place($"{list.Name}.{one.FullName}", one.Kind, one.AddressIn(list.Name)));
        string[] unread = [.. lists.Where(static list => !list.Objects.IsOk).Select(static list => list.Name)];
        return Answer(
            http, places.Distinct(),
            unread.Length == 0 ? null : $"The views, functions and types of {AmountText.Some(unread)} cannot be read now.");
    }

    private static Task<ReadableDatabases> ReadAsync(HttpContext http, ClusterSource source) => ReadableDatabases.ReadAsync(
        source.Store, database => ApiKeyAuthentication.Refusal(http, EndpointRight.Read, database) is null, http.RequestAborted);

    private static IEnumerable<Place> TablesOf(DatabaseTables database)
    {
        yield return new(database.Name, "database", Links.Of(database.Name));
        foreach (var table in database.UsableTables.Select(static table => table.Spec.Name))
        {
            yield return new($"{database.Name}.{table}", "table", Links.Of(database.Name, table));
            yield return new($"{database.Name}.{table}", "rows", $"{Links.Of(database.Name, table)}/rows");
        }
    }

    // The gap tells the user what is missing.
    private static IResult Answer(HttpContext http, IEnumerable<Place> places, string? gap)
    {
        http.Response.Headers.CacheControl = "no-store";
        return Results.Text(PageContext.Body(new { places, gap }), "application/json");
    }

    private sealed record Place(string Name, string Kind, string Address);
}
