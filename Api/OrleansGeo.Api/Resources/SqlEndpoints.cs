using OrleansGeo.Api.Access;
using OrleansGeo.Api.Answers;
using OrleansGeo.Api.OpenApi;
using OrleansGeo.Api.Problems;
using OrleansGeo.Api.Requests;
using OrleansGeo.Api.Views;
using OrleansGeo.Sql;

namespace OrleansGeo.Api.Resources;

/// <summary>Endpoint for SQL.</summary>
internal static class SqlEndpoints
{
    /// <summary>Maps the endpoint.</summary>
    public static void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/v1/databases/{db}/sql", Execute).WithTags("SQL")
            .Describe("executeSql", "Executes statements of SQL. Queries and writes together are one transaction", RequestShape.ReadOrWrite)
            .Needs(EndpointRight.Read).Accepts<SqlBody>("application/json").Produces<SqlView>();

    private static Task<IResult> Execute(string db, HttpContext http, IGeoStore store) => JsonBody.ExecuteAsync(
        http, static members => (Sql: SqlReader.Read(members), Application: SqlReader.ReadApplication(members)),
        body => ExecuteAsync(db, body.Sql, body.Application, http, store), bytesMax: JsonBody.BatchBytesMax);

    private static async Task<IResult> ExecuteAsync(string db, SqlText sql, string? application, HttpContext http, IGeoStore store)
    {
        var rights = Credential.Of(http)?.SqlRightsIn(db) ?? SqlRights.All;
        var quota = OpenTransactionEndpoints.WithCaller(new(), http);
        var options = sql.MayChangeSchema ? http.PatientOptions() : http.Options();
        options = application is null ? options : options with { Source = options.Source! with { Application = application } };
        var done = await store.ExecuteSqlAsync(
            db, sql with { Rights = rights, Caller = quota.Caller, CallerOpenMax = quota.CallerOpenMax }, GeoRequest.Of(http).Bound,
            options, http.RequestAborted);
        return done.IsOk ? ValuesAnswers.Sql(done.Value, done.Meta)
            : done.Error.Code == RefusedChanges.Code ? new GeoProblem(ProblemKinds.OfStatus(StatusCodes.Status403Forbidden), done.Error)
            : new GeoProblem(done.Error, done.Meta);
    }
}
