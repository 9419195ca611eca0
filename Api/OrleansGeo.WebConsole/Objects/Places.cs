using Microsoft.AspNetCore.Http;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole.Objects;

/// <summary>Lists what "Go to" finds in the databases that the viewer may read.</summary>
internal static class Places
{
    public static async Task<IResult> ListTablesAsync(HttpContext http, ClusterSource source)
    {
        var databases = await ReadAsync(http, source);
        return Answer(http, databases.All.SelectMany(TablesOf), "Some tables", databases.Error);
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
        var error = lists.Select(static list => list.Objects.Error).FirstOrDefault(static one => one is not null);
        return Answer(http, places.Distinct(), error is null ? "" : $"The objects of {AmountText.Some(unread)}", error);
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
    private static IResult Answer(HttpContext http, IEnumerable<Place> places, string missing, GeoError? error)
    {
        var gap = error is null ? null : $"{missing} cannot be read: {error.Detail.TrimEnd('.')}.";
        var isTemporary = error is not null && ProblemKinds.Of(error.Kind).Retryable;
        http.Response.Headers.CacheControl = "no-store";
        return Results.Text(PageContext.Body(new { places, gap, isTemporary }), "application/json");
    }

    private sealed record Place(string Name, string Kind, string Address);
}
