using OrleansGeo.Tables;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Typed tables of an old and a new version of a program, on a store in another process, while the table changes.</summary>
public sealed class AlterationTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private readonly GeoDatabase _database = cluster.Database(new EncodingStore(cluster.HomeStore));

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_remote_client_drops_a_database_and_brings_it_back()
    {
        var client = _database.Client;
        var region = (await cluster.HomeStore.GetDatabaseAsync("geo", RequestOptions.Default, Cancellation)).Value!.Spec.PrimaryRegion;
        var database = await client.EnsureDatabaseAsync(new("undone", region, [region]), Cancellation);
        TableSpec spec = new("t", [new("k", DatumType.String)], ["k"], new TableLocality.Regional())
        {
            ForeignKeys = [new("self", ["k"], "t", [])],
        };
        await cluster.HomeStore.CreateTableAsync("undone", spec, RequestOptions.Default, Cancellation);
        await database.DropTableAsync("t", Cancellation);
        var key = Assert.Single((await database.UndropTableWithReportAsync("t", cancellation: Cancellation)).ForeignKeys);
        Assert.Equal(("t", "self", ForeignKeyOutcome.Restored), (key.Table, key.Key.Name, key.Outcome));

        await client.DropDatabaseAsync("undone", cancellation: Cancellation);
        Assert.Equal(["t"], (await client.UndropDatabaseAsync("undone", cancellation: Cancellation)).Tables);
        await client.DropDatabaseAsync("undone", force: true, Cancellation);
        var dropped = Assert.Single(await client.ListDroppedDatabasesAsync(Cancellation));
        await client.PurgeDatabaseAsync(dropped.Database.Spec.Name, Cancellation);
        Assert.Empty(await client.ListDroppedDatabasesAsync(Cancellation));
    }

    [Fact]
    public async Task A_remote_client_sets_and_sees_how_long_versions_are_kept()
    {
        var store = new EncodingStore(cluster.HomeStore);
        var (geo, name) = (cluster.Database(store), new TableRef("geo", "kept"));
        TableSpec spec = new(name.Table, [new("k", DatumType.String)], ["k"], new TableLocality.Regional())
        {
            KeepVersions = TimeSpan.FromHours(1),
            Expiry = TableExpiry.AfterLastWrite(TimeSpan.FromDays(1)),
        };
        var created = (await store.CreateTableAsync("geo", spec, RequestOptions.Default, Cancellation)).Value!.Spec;
        Assert.Equal((spec.KeepVersions, spec.Expiry), (created.KeepVersions, created.Expiry));

        await geo.SetKeepVersionsAsync(name.Table, TimeSpan.FromDays(7), Cancellation);
        var found = await store.GetTableAsync(name, ReadBound.Strong, RequestOptions.Default, Cancellation);
        Assert.Equal(TimeSpan.FromDays(7), found.Value!.Spec.KeepVersions);
        await Assert.ThrowsAsync<GeoRequestException>(
            () => geo.SetKeepVersionsAsync(name.Table, TimeSpan.FromSeconds(600.5), Cancellation));
        Assert.Null((await geo.SetKeepVersionsAsync(name.Table, null, Cancellation)).Spec.KeepVersions);
    }

    [Fact]
    public async Task Old_and_new_types_share_a_renamed_and_widened_table()
    {
        var running = await _database.EnsureTableAsync<OldItem>("items", cancellation: Cancellation);
        await running.PutAsync(new("a", 1), cancellation: Cancellation);
        await _database.AlterTableAsync("items", new TableAlteration.RenameColumn("qty", "amount"), Cancellation);
        await _database.AlterTableAsync("items", new TableAlteration.WidenColumn("amount", DatumType.Decimal), Cancellation);
        await _database.AlterTableAsync("items", new TableAlteration.Rename("goods"), Cancellation);

        var restarted = await _database.EnsureTableAsync<OldItem>("items", cancellation: Cancellation);
        var current = _database.Table<NewItem>("goods");
        await running.PutAsync(new("b", 2), cancellation: Cancellation);
        await current.PutAsync(new("c", 3), cancellation: Cancellation);
        Assert.Equal(new("b", 2), (await current.GetAsync("b", cancellation: Cancellation)).Value);
        Assert.Equal(new("c", 3), (await running.GetAsync("c", cancellation: Cancellation)).Value);
        Assert.Equal(new("a", 1), (await restarted.GetAsync("a", cancellation: Cancellation)).Value);

        await current.PutAsync(new("d", 0.5m), cancellation: Cancellation);
        await Assert.ThrowsAsync<GeoMappingException>(() => running.GetAsync("d", cancellation: Cancellation));
    }

    [Fact]
    public async Task A_dropped_table_is_read_and_brought_back_with_its_nulls()
    {
        var notes = await _database.EnsureTableAsync<Note>("notes", cancellation: Cancellation);
        await notes.PutAsync(new("a", null), cancellation: Cancellation);
        await _database.DropTableAsync("notes", Cancellation);
        var dropped = Assert.Single(await _database.ListDroppedTablesAsync(Cancellation));
        Assert.NotNull((await _database.Table<Note>(dropped.Table.Spec.Name).GetAsync("a", cancellation: Cancellation)).Value);
        await _database.UndropTableAsync("notes", cancellation: Cancellation);

        var refused = await Assert.ThrowsAnyAsync<GeoException>(() => _database.ForbidNullAsync("notes", "text", Cancellation));
        Assert.Equal("column-stays-nullable", refused.Error.Code);
        await notes.PutAsync(new("a", "text"), cancellation: Cancellation);
        await _database.ForbidNullAsync("notes", "text", Cancellation);
        await _database.PurgeTableAsync("notes", Cancellation);
        Assert.Empty(await _database.ListDroppedTablesAsync(Cancellation));
    }

    public sealed record OldItem(string Id, long Qty);

    public sealed record NewItem(string Id, decimal Amount);

    public sealed record Note(string Id, string? Text);

    private sealed class EncodingStore(IGeoStore store) : RemoteGeoStore
    {
        protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation) =>
            StoreWire.AnswerAsync(store, area, request, cancellation);
    }
}
