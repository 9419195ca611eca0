namespace OrleansGeo.Tests.Api.Model;

// The model keeps no feed. A test says which pages it returns; the engine's own feed is tested with the engine.
public sealed partial class ModelGeoStore
{
    /// <summary>Answers the requests for changes. By default a feed begins, and its next page fails.</summary>
    public Func<ChangeRequest, (ChangePage? Page, GeoError? Error)> Feed { get; set; } = static request =>
        request.Start is ChangeStart.After
            ? (null, new(GeoErrorKind.Invalid, "bad-cursor", "The model has no changes.", "cursor"))
            : (new([], new(1), "start"), null);

    public Task<GeoResult<ChangePage>> ReadChangesAsync(ChangeRequest request, RequestOptions options, CancellationToken cancellation) =>
        Do(options, () => !_databases.ContainsKey(request.Database) ? Refused<ChangePage>(NoDatabase(request.Database))
            : request.Table is { } table ? WithTable(new(request.Database, table), _ => NextPage(request))
            : NextPage(request));

    private GeoResult<ChangePage> NextPage(ChangeRequest request) =>
        Feed(request) is var (page, error) && page is not null ? Given(page) : Refused<ChangePage>(error!);
}
