namespace OrleansGeo.Primitives;

/// <summary>
/// A readable, ordered set of key-value pairs: the view of a storage engine at one moment. Pure code knows storage only through this
/// interface. Keys are compared as unsigned bytes.
/// </summary>
public interface IOrderedReader
{
    /// <summary>Gets the value of a key; false if the key is absent. The caller may keep the array.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out byte[] value);

    /// <summary>
    /// Opens a cursor over the keys from <paramref name="start"/> up to, not including, <paramref name="end"/>. It has no position yet.
    /// </summary>
    IOrderedCursor OpenCursor(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end);
}

/// <summary>
/// A position in an <see cref="IOrderedReader"/> between two bounds. It shows the data as of the moment when it was opened, despite later
/// writes. Spans are valid until the next move.
/// </summary>
public interface IOrderedCursor : IDisposable
{
    /// <summary>True while the cursor is positioned on a pair inside its bounds.</summary>
    bool IsValid { get; }

    /// <summary>The key at the cursor's position.</summary>
    ReadOnlySpan<byte> Key { get; }

    /// <summary>The value at the cursor's position.</summary>
    ReadOnlySpan<byte> Value { get; }

    /// <summary>Moves to the first key at or after the given one, or to the start bound when that is later.</summary>
    bool SeekAtOrAfter(ReadOnlySpan<byte> key);

    /// <summary>Moves to the last key before the given one, or before the end bound when that is earlier.</summary>
    bool SeekBefore(ReadOnlySpan<byte> key);

    /// <summary>Moves to the next key.</summary>
    bool MoveNext();

    /// <summary>Moves to the previous key.</summary>
    bool MovePrevious();
}
