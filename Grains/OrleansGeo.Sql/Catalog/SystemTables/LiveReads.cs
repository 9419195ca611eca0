using OrleansGeo.Requests;
using OrleansGeo.Schema.Cluster;
using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Catalog;

/// <summary>A system table whose rows come from running nodes.</summary>
/// <param name="LoadAsync">Runs on the gateway's thread, and returns the table with its present rows.</param>
internal sealed record LiveTable(Func<LiveReads, Task<SystemTable>> LoadAsync) : ILiveTable;

/// <summary>
/// The answers of running nodes to one statement. Each source is read once, so all its scans and functions see the same state. Used on the
/// gateway's thread.
/// </summary>
internal sealed class LiveReads(GatewayServices core, RequestState scope, ExecuteSql request)
{
    private readonly Dictionary<Delegate, Task> _sources = [];

    public GatewayServices Core => core;

    public RequestState Scope => scope;

    public ExecuteSql Request => request;

    public NodePoll Nodes { get; } = new(core, scope);

    /// <summary>A warning for each region and reason by which the result lacks nodes.</summary>
    public IEnumerable<string> Warnings => Reports.MissingNode.Describe(Nodes.Missing);

    /// <summary>True if the statement has read a source.</summary>
    public bool HasRead<T>(Func<LiveReads, Task<T>> source) => _sources.ContainsKey(source);

    /// <summary>Returns the result of a source. A source is a static method, which must check the rights of the caller.</summary>
    public Task<T> ReadAsync<T>(Func<LiveReads, Task<T>> source) =>
        (Task<T>)(_sources.GetValueOrDefault(source) ?? (_sources[source] = source(this)));
}
