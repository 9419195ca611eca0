namespace OrleansGeo.Schema.Backups;

/// <summary>
/// A file with rows of a backup, as docs/backup.md describes it. Its name is its checksum, and it contains the checksum of the file before
/// it. So one checksum covers a whole part, and a node that writes late can only add a file that nothing refers to. Pure.
/// </summary>
/// <param name="Previous">The checksum of the previous file of its part; null for the first.</param>
/// <param name="Next">The key at which the next file begins.</param>
/// <param name="Rows">The rows in key order, as ranges store them. A row without a value was deleted.</param>
internal sealed record RowFile(string? Previous, Key Next, IReadOnlyList<FoundValue> Rows)
{
    public const byte Version = 1;

    public static ReadOnlySpan<byte> Magic => "GEOROWS"u8;

    /// <summary>Reads a file.</summary>
    /// <exception cref="CodecException">The bytes are not such a file.</exception>
    public static RowFile Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        CodecException.ThrowIf(!reader.ReadRaw(Magic.Length).SequenceEqual(Magic), "it is not a file of rows");
        reader.ReadVersion("a file of rows", Version);
        var file = new RowFile(
            reader.ReadOptionalString(), reader.ReadKey(),
            reader.ReadList(static (ref reader) => new FoundValue(reader.ReadKey(), reader.ReadTimestamp(), reader.ReadOptionalBytes())));
        reader.ExpectEnd("a file of rows");
        if (file.Previous is { } previous && !IsChecksum(previous))
        {
            throw new CodecException("its previous file has an invalid name");
        }

        CodecException.ThrowIf(!AreOfOnePartition(file.Rows), "its keys are not those of the rows of one partition");
        return file;
    }

    /// <summary>True if a text can be the checksum of a file.</summary>
    public static bool IsChecksum(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);

    // A restore replaces only the id of the partition. Any other key would be written outside the rows of the new table.
    private static bool AreOfOnePartition(IReadOnlyList<FoundValue> rows)
    {
        var prefix = TableKeys.IndexPrefix(rows is [var first, ..] ? TableKeys.TableOf(first.Key.Span) : 0, TableKeys.PrimaryIndex);
        return rows.All(row => row.Key.Span.StartsWith(prefix.Span));
    }
}
