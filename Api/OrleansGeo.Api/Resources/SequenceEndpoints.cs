using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint for the sequence of a column.</summary>
internal static class SequenceEndpoints
{
    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/v1/databases/{db}/tables/{table}/columns/{column}/sequence:advance", Advance).WithTags("Rows")
            .Describe(
                "advanceSequence", "Lets the sequence of a column continue after a number. It never moves the sequence back",
                RequestShape.Write)
            .Needs(EndpointRight.Write).Accepts<AdvanceSequenceBody>("application/json").Produces<AdvancedSequenceView>();

    private static Task<IResult> Advance(string db, string table, string column, HttpContext http, IGeoStore store) =>
        JsonBody.ExecuteAsync(http, ConstraintReader.PassedNumber, async past => Answer.Of(
            await store.AdvanceSequenceAsync(new(db, table), column, past, http.Options(), http.RequestAborted),
            static advanced => new AdvancedSequenceView(advanced.WasMoved)));
}
