namespace OrleansGeo.Sql.Execution;

/// <summary>The place of a page in a file.</summary>
/// <param name="Number">The number of pages that the file has got before it. A later page may have the same offset.</param>
internal readonly record struct FilePage(long Offset, int Length, long Number);

/// <summary>A temporary file. Its methods wait for the disk, and throw a <see cref="SqlException"/> if that is full or fails.</summary>
internal interface ISpillFile : IDisposable
{
    FilePage Write(ReadOnlySpan<byte> page);

    /// <summary>Reads a page into a span of its length.</summary>
    void Read(FilePage page, Span<byte> destination);

    /// <summary>Gives the space of a page to later ones.</summary>
    void Free(FilePage page);

    /// <summary>Fails if others need the space that the file has taken.</summary>
    void CheckRoom();
}
