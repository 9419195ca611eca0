namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>Groups lines of <c>COPY</c> so that each group is an ordinary write of the target, which locks only its rows.</summary>
internal static class RowChunks
{
    private const int RowsMax = 5_000;
    private const int BytesMax = 2 << 20;

    public static async IAsyncEnumerable<List<byte[]>> Of(IAsyncEnumerable<byte[]> lines)
    {
        var (chunk, bytes) = (new List<byte[]>(), 0L);
        await foreach (var line in lines)
        {
            chunk.Add(line);
            bytes += line.Length;
            if (chunk.Count == RowsMax || bytes >= BytesMax)
            {
                yield return chunk;
                (chunk, bytes) = ([], 0);
            }
        }

        if (chunk.Count > 0)
        {
            yield return chunk;
        }
    }
}
