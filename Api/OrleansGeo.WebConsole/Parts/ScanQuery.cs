using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Resources;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>Reads the choices of the rows page in the same way as the query parameters of the REST interface.</summary>
internal static class ScanQuery
{
    private static readonly (string Chosen, string Parameter)[] s_parameters =
        [("index", "index"), ("prefix", "prefix"), ("where", "where"), ("in", "region"), ("order", "order")];

    /// <summary>Returns the query string of the REST request that reads the same rows, with the token of a later page.</summary>
    public static string TextOf(int rowsMax, PageContext page, string? token = null) =>
        Join([$"limit={rowsMax}", .. Given(page, s_parameters), .. token is null ? [] : new[] { $"page={Uri.EscapeDataString(token)}" }]);

    /// <summary>Returns the query string that chooses the same rows on all pages, with further parameters.</summary>
    public static string FilterOf(PageContext page, params string[] more) =>
        Join([.. Given(page, s_parameters.Where(static one => one.Chosen != "order")), .. more]);

    public static ScanRequest? Read(TableInfo table, int rowsMax, PageContext page, out GeoError? error) =>
        QueryParameters.TryRead(TextOf(rowsMax, page), [.. ScanEndpoints.Parameters], out var query, out error)
            ? ScanEndpoints.Read(query, table, out error)
            : null;

    /// <summary>Returns the indexes by which the rows can be read.</summary>
    public static IEnumerable<IndexSpec> IndexesOf(TableInfo table) => table.Spec.Indexes.Zip(table.IndexStates)
        .Where(static pair => pair.Second.Phase == IndexPhase.Ready && !pair.First.IsComputed).Select(static pair => pair.First);

    /// <summary>Returns the first column of the chosen order.</summary>
    public static string FirstColumnOf(TableInfo table, PageContext page) =>
        (table.Spec.Indexes.FirstOrDefault(index => index.Name == page["index"])?.Columns ?? table.Spec.PrimaryKey)[0];

    private static IEnumerable<string> Given(PageContext page, IEnumerable<(string Chosen, string Parameter)> parameters) =>
        parameters.Where(one => page[one.Chosen] is not null).Select(one => $"{one.Parameter}={Uri.EscapeDataString(page[one.Chosen]!)}");

    private static string Join(string[] parameters) => $"?{string.Join('&', parameters)}";
}
