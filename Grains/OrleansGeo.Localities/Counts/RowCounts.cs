namespace OrleansGeo.Localities;

/// <summary>
/// Counts the rows of the pages of a scan. So a count has the timestamp and the guarantees of <see cref="TableScans"/>, and sees exactly
/// the rows that a scan sees. A node keeps nothing between two requests of a count: the token has the page token and the number so far.
/// </summary>
internal sealed class RowCounts(GatewayServices core, CatalogReader catalog, TableScans scans)
{
    private const byte TokenKind = (byte)'n';
    private const byte TokenVersion = 1;

    public async Task<GeoResult<RowCount>> CountAsync(RequestState scope, TableRef name, ScanRequest scan, ReadBound bound)
    {
        var (table, error) = await catalog.TableToReadAsync(scope, name, bound);
        if (table is null)
        {
            return scope.Fail<RowCount>(error!);
        }

        if ((scan.PageToken is null ? new RowCount(0, null) : Open(scan.PageToken)) is not { } count)
        {
            return scope.Fail<RowCount>(new(GeoErrorKind.Invalid, "bad-page", "the page token is not that of a count", "page"));
        }

        // Every index contains the key. So an index that also has the columns of the conditions is counted without reading the rows.
        scan = scan with { Columns = [table.Info.Spec.PrimaryKey[0]] };
        ResponseMeta? first = null;
        do
        {
            var page = await scans.ScanAsync(scope, name, scan with { PageToken = count.Next }, bound);
            if (!page.IsOk)
            {
                if (first is null)
                {
                    return new(null, page.Error, page.Meta);
                }

                // Keep the progress. If the error lasts, the next request returns it.
                break;
            }

            first ??= page.Meta;
            count = new(count.Rows + page.Value.Rows.Length, page.Value.Next);
        }
        while (count.Next is not null && !scope.IsOver && scope.Remaining > scope.Options.Timeout / 2 && !RowRemoval.IsBatchFull(scope));
        return scope.Ok(count with { Next = Seal(count) }, first.Consistency, first.ReadTimestamp, first.StalenessMs);
    }

    private string? Seal(RowCount count)
    {
        if (count.Next is null)
        {
            return null;
        }

        var body = new CodecWriter();
        body.WriteByte(TokenKind);
        body.WriteByte(TokenVersion);
        body.WriteInt64(count.Rows);
        body.WriteString(count.Next);
        return SignedTokens.Seal(TokenKeys.Current(core.Host), body.Written);
    }

    private RowCount? Open(string token) => SignedTokens.Read(TokenKeys.Of(core.Host, token), token, TokenKind, static (ref reader) =>
    {
        reader.ReadVersion("a count", TokenVersion);
        return new RowCount(reader.ReadInt64(), reader.ReadString());
    });
}
