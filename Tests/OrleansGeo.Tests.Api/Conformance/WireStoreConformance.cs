using OrleansGeo.Tests.Api.Model;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Api.Conformance;

/// <summary>Runs the conformance tests on a store whose requests and answers are encoded as bytes.</summary>
public sealed class WireStoreConformance : GeoStoreConformance
{
    private readonly ModelGeoStore _model = new();

    protected override Task<IGeoStore> CreateAsync() => Task.FromResult<IGeoStore>(new Loopback(_model));

    protected override Task AdvanceAsync(TimeSpan by)
    {
        _model.Advance(by);
        return Task.CompletedTask;
    }
}

/// <summary>The errors of a caller when bytes are lost, and of a node when it receives unknown bytes.</summary>
public sealed class StoreWireTests
{
    private static readonly TableRef s_table = new("geo", "city");
    private static readonly RowWrite s_write = new(WriteKind.Put, [Datum.FromString("a")], [], Precondition.None);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_parent_of_a_table_is_sent_and_returned()
    {
        var (store, options) = ((IGeoStore)new Loopback(new ModelGeoStore()), new RequestOptions(TimeSpan.FromSeconds(30)));
        var following = new TableLocality.RegionalByRow("region") { Follows = new("firms", ["id"]) };
        await store.CreateDatabaseAsync(new("shop", "us-east1", ["us-east1"]), options, Cancellation);

        var created = await store.CreateTableAsync(
            "shop", new("staff", [new("id", DatumType.Int64)], ["id"], following), options, Cancellation);

        Assert.Equal(following, created.Value?.Spec.Locality);
    }

    [Fact]
    public async Task Without_an_answer_only_the_outcome_of_a_write_is_unknown()
    {
        var store = new Loopback(null);
        var write = await store.WriteRowAsync(s_table, s_write, RequestOptions.Default, Cancellation);
        Assert.Equal(GeoErrorKind.OutcomeUnknown, write.Error!.Kind);
        var read = await store.ReadRowAsync(s_table, s_write.Key, ReadBound.Strong, RequestOptions.Default, Cancellation);
        Assert.Equal(GeoErrorKind.RegionUnavailable, read.Error!.Kind);
    }

    [Fact]
    public async Task Request_with_a_newer_format_or_wrong_endpoint_is_rejected_without_effect()
    {
        var sent = new Loopback(null);
        await sent.WriteRowAsync(s_table, s_write, RequestOptions.Default, Cancellation);
        var model = new ModelGeoStore();
        var newer = sent.Last.ToArray();
        newer[0] += 2; // The next format is read already.
        await Assert.ThrowsAsync<CodecException>(() => StoreWire.AnswerAsync(model, StoreArea.Write, newer, Cancellation));
        await Assert.ThrowsAsync<CodecException>(() => StoreWire.AnswerAsync(model, StoreArea.Read, sent.Last, Cancellation));
        await Assert.ThrowsAsync<CodecException>(() => StoreWire.AnswerAsync(model, StoreArea.Write, [.. sent.Last, 0], Cancellation));
        await Assert.ThrowsAsync<CodecException>(() => StoreWire.AnswerAsync(model, StoreArea.Write, sent.Last[..^1], Cancellation));
    }
}

/// <summary>Sends the bytes to a store in the same process. Without a store, there is no answer.</summary>
internal sealed class Loopback(IGeoStore? store) : RemoteGeoStore
{
    public byte[] Last { get; private set; } = [];

    protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation)
    {
        Last = request;
        return store is null
            ? Task.FromException<byte[]>(new IOException("no connection"))
            : StoreWire.AnswerAsync(store, area, request, cancellation);
    }
}
