using OrleansGeo.Api.Watching;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>How large a table is, as far as the called node knows without reading its rows.</summary>
/// <param name="Rows">The estimated number of rows; null if a range does not answer.</param>
/// <param name="Bytes">The size of one replica of each range; null if this node lacks the size of one.</param>
internal sealed record TableSize(long? Rows, long? Bytes)
{
    private static readonly RequestOptions s_options = new(TimeSpan.FromSeconds(1));

    public string RowsText => Rows is { } rows ? $"about {Display.Many(rows, "row")}" : "";

    // A range is first measured after some megabytes.
    public string BytesText => Bytes switch { null => "", 0 => "small", _ => AmountText.Bytes(Bytes.Value) };

    public static async Task<TableSize> OfAsync(TableInfo table, PageContext page)
    {
        var estimate = await page.Source.Store.EstimateRowsAsync(
            new(table.Database, table.Spec.Name), new([], null, null, [], false, 1, null), s_options, page.Cancellation);
        long?[] sizes = [.. page.State.RangesOf(table).Select(static range => range.SizeBytes)];
        return new(estimate.Value?.Rows, sizes.Length == 0 || sizes.Contains(null) ? null : sizes.Sum());
    }
}
