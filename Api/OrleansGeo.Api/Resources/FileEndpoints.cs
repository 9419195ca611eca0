using OrleansGeo.Api.Access;
using OrleansGeo.Api.Access.Callers;
using OrleansGeo.Api.Files;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that import and export files with rows.</summary>
internal static class FileEndpoints
{
    /// <summary>The media type of JSON with one value on each line.</summary>
    internal const string Ndjson = "application/x-ndjson";

    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/databases/{db}/tables/{table}").WithTags("Rows").WithMetadata(new FileTransfer());
        string[] mediaTypes = [.. Export.Formats.Select(static one => one.MediaType)];
        var import = RequestShape.Write.With([.. Import.Options.Select(static option => option.Name)]) with { MediaTypes = [Ndjson] };
        group.MapPost("/rows:import", static (string db, string table, HttpContext http, IGeoStore store) =>
                new Import(http, store, new(db, table)).RunAsync())
            .Describe(
                "importRows",
                "Writes the rows of a CSV, TSV, NDJSON or JSON file of any length. If the file is ambiguous, nothing is written. Creating "
                + "the table needs the right to administrate the database",
                import)
            .WithMetadata([.. Import.Options]).Needs(EndpointRight.Write).Accepts<Stream>("*/*", mediaTypes)
            .Produces<ImportLineView>(contentType: Ndjson).Produces<ImportView>();

        var parameters = ScanEndpoints.Parameters.Except(["limit", "page"]).Concat(Export.Options.Select(static option => option.Name));
        group.MapGet("/rows:export", static (string db, string table, HttpContext http, IGeoStore store) =>
                new Export(http, store, new(db, table)).RunAsync())
            .Describe(
                "exportRows",
                "Returns all rows as of one timestamp as a file. If the export fails after it has begun, the connection is cut",
                RequestShape.Read.With([.. parameters]) with { MediaTypes = [.. mediaTypes] })
            .WithMetadata([.. Export.Options]).Needs(EndpointRight.Read)
            .Produces<Stream>(StatusCodes.Status200OK, mediaTypes[0], mediaTypes[1..]);
    }
}
