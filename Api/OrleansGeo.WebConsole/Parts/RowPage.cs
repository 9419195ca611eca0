using System.Globalization;
using OrleansGeo.Api.Answers;

namespace OrleansGeo.WebConsole.Parts;

/// <summary>
/// The rows that the page of a table shows. The token of a scan fixes its timestamp, so a later page with a token in its address would
/// never show a change. The address has the number of rows to skip instead, and each load begins a new scan.
/// </summary>
/// <param name="Result">The rows, with the cost of reading them and those before them.</param>
/// <param name="Skipped">The number of rows before them.</param>
/// <param name="Token">The token with which they were read; null on the first page.</param>
internal sealed record RowPage(GeoResult<ScanPage> Result, int Skipped, string? Token)
{
    /// <summary>Skipped rows are read too, so their number is limited.</summary>
    public const int SkippedMax = 100_000;

    public static async Task<RowPage> ReadAsync(TableInfo table, ScanRequest scan, ReadBound bound, PageContext page)
    {
        var wanted = int.TryParse(page["skip"], NumberStyles.None, CultureInfo.InvariantCulture, out var skip) ? skip : 0;
        var (left, token, meta) = (Math.Min(wanted, SkippedMax), default(string), default(ResponseMeta));
        for (var skipped = 0; ;)
        {
            var part = scan with { Limit = left > 0 ? Math.Min(left, GeoLimits.PageRowsMax) : scan.Limit, PageToken = token };
            var result = await page.CalledStore.ScanAsync(
                new(table.Database, table.Spec.Name), part, bound, PageContext.Options, page.Cancellation);

            // The first request chooses the timestamp, so only it knows how old the rows are.
            meta = meta is null ? result.Meta : MetaHeaders.Then(meta, result.Meta) with { StalenessMs = meta.StalenessMs };
            if (!result.IsOk || left == 0)
            {
                return new(result with { Meta = meta }, skipped, token);
            }

            (left, skipped, token) = (left - result.Value.Rows.Length, skipped + result.Value.Rows.Length, result.Value.Next);
            if (token is null)
            {
                return new(new(new([], null), null, meta), skipped, null);
            }
        }
    }
}
