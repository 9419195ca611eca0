using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using OrleansGeo.Api.Access;
using OrleansGeo.Requests;
using OrleansGeo.Security;
using OrleansGeo.Tests.Api.Client;
using OrleansGeo.Tests.Api.Model;

namespace OrleansGeo.Tests.Api.Access;

/// <summary>Entries of the audit log that the REST interface makes. Those of successful changes come from the node.</summary>
public sealed class AuditTests : IDisposable
{
    private readonly KeyFile _keys = new();
    private readonly Log _log = new();

    public void Dispose() => _keys.Dispose();

    [Fact]
    public async Task Change_that_a_key_may_not_make_is_logged_with_the_id_of_the_error()
    {
        var (admin, reader) = (_keys.Add("admin", "admin:*"), _keys.Add("reader", "read:*"));
        await using var api = await StartAsync(admin);
        var refused = await api.SendAsync("DELETE", "/v1/databases/geo/tables/city", (string?)null, ("Authorization", $"Bearer {reader}"));
        refused.IsProblem(403, "not-allowed", "Authorization");
        var entry = Assert.Single(_log.Entries);
        Assert.Equal(("dropTable", "geo/city", "not-allowed", "reader"), (entry.Operation, entry.Target, entry.Outcome, entry.Source!.Key));
        Assert.Equal(refused.Problem.GetProperty("traceId").GetString(), entry.Source.Id);

        // The log is not for rows.
        (await api.SendAsync("PUT", $"{ApiFixture.Rows}/a", "{}", ("Authorization", $"Bearer {reader}"))).Is(403);
        Assert.Single(_log.Entries);
    }

    [Fact]
    public async Task Requests_name_their_key_and_address_to_the_node()
    {
        await using var api = await StartAsync(_keys.Add("admin", "admin:*"));
        (await api.SendAsync("GET", "/v1/databases/geo")).Is(200);
        Assert.Equal("admin", api.Store.LastOptions!.Source!.Key);
        Assert.NotNull(api.Store.LastOptions.Source.Id);
    }

    [Fact]
    public async Task Requests_of_the_NET_client_are_logged_like_those_of_REST()
    {
        var reader = _keys.Add("reader", "read:*");
        var model = new ModelGeoStore();
        await using var node = await LoopbackNode.StartAsync(model, _keys.Path, services => services.AddSingleton<IRequestLog>(_log));
        using var store = node.Connect(reader);
        var dropped = await ((IGeoStore)store).DropDatabaseAsync("geo", RequestOptions.Default, TestContext.Current.CancellationToken);
        Assert.Equal("not-allowed", dropped.Error?.Code);
        var entry = Assert.Single(_log.Entries);
        Assert.Equal(("dropDatabase", "geo", "not-allowed", "reader"), (entry.Operation, entry.Target, entry.Outcome, entry.Source!.Key));
        Assert.Equal(IPAddress.Loopback, entry.Source.Address?.MapToIPv4());

        await ((IGeoStore)store).GetDatabaseAsync("geo", RequestOptions.Default, TestContext.Current.CancellationToken);
        Assert.Equal("reader", model.LastOptions!.Source!.Key);
    }

    [Fact]
    public async Task Changes_of_the_key_file_are_logged_without_hashes()
    {
        _keys.Add("stays", "observe");
        _keys.Add("goes", "observe");
        await using var api = await StartAsync(_keys.Add("admin", "admin:*"));
        var keys = api.Services.GetRequiredService<Reloaded<ApiKeyRing>>();
        keys.Reload();
        Assert.Empty(_log.Entries);

        var lines = await File.ReadAllLinesAsync(_keys.Path, TestContext.Current.CancellationToken);
        string[] changed = [lines[0], lines[2] + " requests-per-second=1000"];
        await File.WriteAllLinesAsync(_keys.Path, changed, TestContext.Current.CancellationToken);
        _keys.Add("comes", "observe");
        keys.Reload();
        Assert.Equal(
            [("addKey", "comes", "ok"), ("changeKey", "admin", "ok"), ("removeKey", "goes", "ok")],
            _log.Entries.Select(static entry => (entry.Operation, entry.Target, entry.Outcome)));
    }

    private Task<ApiFixture> StartAsync(string key) =>
        ApiFixture.StartAsync(_keys.Path, key, services: services => services.AddSingleton<IRequestLog>(_log));

    private sealed class Log : IRequestLog
    {
        public ConcurrentQueue<ChangeEntry> Entries { get; } = [];

        public double SlowMs => double.PositiveInfinity;

        public void Changed(ChangeEntry entry) => Entries.Enqueue(entry);

        public void Slow(SlowRequest request) => Assert.Fail("No request is slow.");
    }
}
