namespace OrleansGeo.Tests.Unit.Primitives;

public sealed class DateTests
{
    [Theory]
    [InlineData(DatumType.Date, "0001-01-01", "5a000000", "0a00")]
    [InlineData(DatumType.Date, "1970-01-01", "5a0af93a", "0abaf22b")]
    [InlineData(DatumType.Date, "9999-12-31", "5a37b9da", "0adaf3de01")]
    [InlineData(DatumType.DateTime, "1970-01-01T00:00:01.000000002", "5b0e7791f70100000002", "0b0202")]
    public void Stored_bytes_never_change(DatumType type, string text, string inKey, string inRow)
    {
        Assert.True(DatumText.TryParse(type, text, out var value, out _));
        var row = new CodecWriter();
        RowCodec.WriteValue(row, value);
        Assert.Equal((inKey, inRow), (Convert.ToHexStringLower(KeyEncoding.EncodeTuple(value)), Convert.ToHexStringLower(row.ToArray())));
    }

    [Theory]
    [InlineData(DatumType.Date, "2024-02-29", "2024-02-29")]
    [InlineData(DatumType.Date, "2025-02-29", null)]
    [InlineData(DatumType.Date, "0000-12-31", null)]
    [InlineData(DatumType.Date, "2025-3-1", null)]
    [InlineData(DatumType.Date, "2025-03-01T00:00:00", null)]
    [InlineData(DatumType.DateTime, "2025-03-01 12:30:00.500", "2025-03-01T12:30:00.5")]
    [InlineData(DatumType.DateTime, "1969-12-31T23:59:59", "1969-12-31T23:59:59")]
    [InlineData(DatumType.DateTime, "9999-12-31T23:59:59.999999999", "9999-12-31T23:59:59.999999999")]
    [InlineData(DatumType.DateTime, "2025-03-01T12:30:00Z", null)]
    [InlineData(DatumType.DateTime, "2025-03-01T12:30:00+01:00", null)]
    [InlineData(DatumType.DateTime, "2025-03-01T12:30:00.", null)]
    [InlineData(DatumType.DateTime, "2025-03-01T12:30:00.1234567890", null)]
    [InlineData(DatumType.DateTime, "2025-03-01", null)]
    public void Text_is_read_exactly_or_refused(DatumType type, string text, string? expected) =>
        Assert.Equal(expected, DatumText.TryParse(type, text, out var value, out _) ? value.ToString() : null);
}
