namespace OrleansGeo.Tests.Api.Conformance;

public abstract partial class GeoStoreConformance
{
    [Fact]
    public async Task A_decimal_keeps_its_trailing_zeros_and_is_equal_without_them()
    {
        var prices = new TableSpec(
            "prices", [new("sum", DatumType.Decimal, Nullable: false), new("price", DatumType.Decimal)], ["sum"],
            new TableLocality.Regional())
        {
            Indexes = [new("by-price", ["price"], Unique: true)],
        };
        Ok(await Store.CreateTableAsync("geo", prices, Options, Cancellation));
        TableRef table = new("geo", "prices");
        var (written, plain) = (Datum.FromDecimal(100.00m), Datum.FromDecimal(100m));
        var insert = Write(WriteKind.Insert, [written], null, ("price", written));
        var first = Ok(await Store.WriteRowAsync(table, insert, Options, Cancellation));
        Assert.Equal("100 100.00", $"{first.Row!["sum"]} {first.Row["price"]}");
        var read = Ok(await Store.ReadRowAsync(table, [plain], ReadBound.Strong, Options, Cancellation));
        Assert.Equal("100.00", read.Row["price"].ToString());
        Refused(GeoErrorKind.AlreadyExists, await Store.WriteRowAsync(
            table, Write(WriteKind.Insert, [plain], null), Options, Cancellation));
        Refused(GeoErrorKind.AlreadyExists, await Store.WriteRowAsync(
            table, Write(WriteKind.Insert, [Datum.FromDecimal(101)], null, ("price", plain)), Options, Cancellation));

        // This scan reads only the index and has a condition.
        var scan = All() with
        {
            Index = "by-price",
            Prefix = [plain],
            Columns = ["price"],
            Where = [new("price", ScanOperator.Equal, plain)],
        };
        var entry = Assert.Single(Ok(await Store.ScanAsync(table, scan, ReadBound.Strong, Options, Cancellation)).Rows);
        Assert.Equal("100.00", entry.Row["price"].ToString());
        var added = await Store.WriteRowAsync(
            table, Write(WriteKind.Increment, [plain], null, ("price", Datum.FromDecimal(5.5m))), Options, Cancellation);
        Assert.Equal("105.50", Ok(added).Row!["price"].ToString());
    }
}
