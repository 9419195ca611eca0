using System.Globalization;
using System.Text.Json;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoints that list ranges, split them, move their leadership and compare their replicas.</summary>
internal static class RangeEndpoints
{
    /// <summary>Maps the endpoints.</summary>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/v1/ranges").WithTags("Ranges");
        group.MapGet("", List).Describe("listRanges", "Lists all ranges, or those of one table", RequestShape.Plain.With("table"))
            .Needs(EndpointRight.ReadAll).Produces<RangesView>();
        group.MapPost("/{id}/split", Split).Describe("splitRange", "Splits a range at a key, or near its middle", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<SplitBody>(isOptional: true, "application/json").Produces<RangeView>();
        group.MapPost("/{id}/transfer-leader", TransferLeader)
            .Describe("transferLeader", "Moves the leadership of a range to its voter on a node", RequestShape.Write)
            .Needs(EndpointRight.AdminAll).Accepts<TransferLeaderBody>("application/json").Produces<RangeView>();
        routes.MapPost("/v1/ranges:verify", Verify).WithTags("Ranges")
            .Describe(
                "verifyReplicas", "Compares the replicas of all ranges, or of those of one table. A long comparison continues with next",
                RequestShape.Plain.With("table", "resume"))
            .Needs(EndpointRight.AdminAll).Produces<VerificationView>();
    }

    private static Task<IResult> List(HttpContext http, IGeoStore store) => WithTableAsync(
        http, async table => Answer.Of(await store.ListRangesAsync(table, http.Options(), http.RequestAborted), RangesView.Of));

    private static Task<IResult> Verify(HttpContext http, IGeoStore store) => WithTableAsync(http, async table => Answer.Of(
        await store.VerifyReplicasAsync(table, GeoRequest.Of(http).Query["resume"], http.Options(), http.RequestAborted),
        VerificationView.Of));

    private static async Task<IResult> WithTableAsync(HttpContext http, Func<TableRef?, Task<IResult>> answer)
    {
        var text = GeoRequest.Of(http).Query["table"];
        var table = text is null ? null : ToTable(text);
        if (text is not null && table is null)
        {
            return new GeoProblem(Refusal.Malformed("table", "bad-parameter", "The parameter table must have the form DATABASE.TABLE."));
        }

        return await answer(table);
    }

    private static async Task<IResult> Split(string id, HttpContext http, IGeoStore store)
    {
        if (!TryId(id, out var range, out var problem))
        {
            return problem;
        }

        return await JsonBody.ExecuteAsync(
            http, static members => members.Element("at"),
            at => at is { } key ? SplitAtAsync(range, key, http, store) : SplitAsync(range, null, http, store), allowEmpty: true);
    }

    private static async Task<IResult> TransferLeader(string id, HttpContext http, IGeoStore store)
    {
        if (!TryId(id, out var range, out var problem))
        {
            return problem;
        }

        return await JsonBody.ExecuteAsync(
            http, static members => members.RequiredText("node"),
            async node => Answer.Of(await store.TransferLeaderAsync(range, node, http.Options(), http.RequestAborted), RangeView.Of));
    }

    private static async Task<IResult> SplitAsync(long range, ImmutableArray<Datum>? at, HttpContext http, IGeoStore store) =>
        Answer.Of(await store.SplitRangeAsync(range, at, http.Options(), http.RequestAborted), RangeView.Of);

    // The types of key columns depend on the table, which only the range knows.
    private static async Task<IResult> SplitAtAsync(long range, JsonElement at, HttpContext http, IGeoStore store)
    {
        var ranges = await store.ListRangesAsync(null, http.Options(), http.RequestAborted);
        if (!ranges.IsOk)
        {
            return new GeoProblem(ranges.Error, ranges.Meta);
        }

        if (ranges.Value.Items.FirstOrDefault(info => info.Id == range) is not { } found)
        {
            var detail = $"There is no range {range.ToString(CultureInfo.InvariantCulture)}.";
            return new GeoProblem(new(GeoErrorKind.NotFound, "unknown-range", detail, "id"), ranges.Meta);
        }

        if (found.Owner.TableInUse() is not { } name)
        {
            return new GeoProblem(Refusal.NotSupported("at", $"Ranges of {found.Table} cannot be split at a key."), ranges.Meta);
        }

        var table = await store.FindTableAsync(name, ReadBound.Strong, http.Options(), http.RequestAborted);
        if (!table.IsOk)
        {
            return new GeoProblem(table.Error, table.Meta);
        }

        if (RowJson.ReadKey(at, table.Value, "at", whole: false, out var key) is { } error)
        {
            return new GeoProblem(error, table.Meta);
        }

        return await SplitAsync(range, key, http, store);
    }

    private static bool TryId(string text, out long id, [System.Diagnostics.CodeAnalysis.NotNullWhen(false)] out GeoProblem? problem)
    {
        problem = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out id)
            ? null
            : new(Refusal.Malformed("id", "bad-id", $"The id of a range must be a number, not {DatumText.Quote(text)}."));
        return problem is null;
    }

    private static TableRef? ToTable(string text) =>
        QuotedNames.IndexOf(text, '.') is > 0 and var dot && dot < text.Length - 1 ? new TableRef(text[..dot], text[(dot + 1)..]) : null;
}
