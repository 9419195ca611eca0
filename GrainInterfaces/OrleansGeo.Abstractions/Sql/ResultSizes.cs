namespace OrleansGeo.Sql;

/// <summary>Measures the results of a connection. Pure.</summary>
internal static class ResultSizes
{
    /// <summary>Returns the memory of the encoded rows, the notices and the warnings.</summary>
    public static long Of(SqlResult result)
    {
        var bytes = Of(result.Notices) + Of(result.Warnings);
        foreach (var row in result.Encoded?.Messages ?? [])
        {
            bytes += row.Length;
        }

        return bytes;
    }

    private static long Of(ImmutableArray<string> messages) =>
        messages.IsEmpty ? 0 : messages.Sum(static message => (long)sizeof(char) * message.Length);
}
