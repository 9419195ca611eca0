using Microsoft.AspNetCore.Http;
using OrleansGeo.Api.Access;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Resources;
using OrleansGeo.Api.Watching;
using OrleansGeo.WebConsole.Parts;

namespace OrleansGeo.WebConsole;

/// <summary>Renders an operation for the browser tab that has started it, and that asks again until the operation ends.</summary>
internal static class StartedOperations
{
    /// <summary>
    /// An administrator of one database may start operations without the right to observe the cluster, and must learn their end. The
    /// failure of work on a table contains only rows of that database.
    /// </summary>
    public static async Task<IResult> RenderAsync(string id, HttpContext http, ClusterSource source)
    {
        var found = await source.Store.GetOperationAsync(id, PageContext.Options, http.RequestAborted);
        if (!found.IsOk)
        {
            return new GeoProblem(found.Error);
        }

        var operation = found.Value;
        var isOwn = ApiKeyAuthentication.Refusal(http, EndpointRight.Admin, operation.Database) is null;
        if (!isOwn && ApiKeyAuthentication.Refusal(http, EndpointRight.Observe, null) is { } refusal)
        {
            return refusal;
        }

        return await Rendering.AnswerAsync<OperationCard>(http, new()
        {
            [nameof(OperationCard.Operation)] =
                isOwn && operation.Table is not null ? operation : OperationEndpoints.Visible(http, operation),
            [nameof(OperationCard.MaySteer)] = ApiKeyAuthentication.Refusal(http, EndpointRight.AdminAll, null) is null,
            [nameof(OperationCard.IsFollowed)] = true,
        });
    }
}
