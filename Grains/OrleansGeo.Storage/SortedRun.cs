using System.Buffers.Binary;

namespace OrleansGeo.Storage;

/// <summary>
/// The new content of a span of keys, which is on the disk but not in the store yet. <see cref="WriteBatch.Replace"/> puts it there.
/// </summary>
public sealed class SortedRun
{
    private const int HeaderBytes = sizeof(long) + sizeof(int);

    internal SortedRun(long id, int files, byte[] start, byte[] end) => (Id, Files, Start, End) = (id, files, start, end);

    /// <summary>Distinguishes the runs that were written since the engine was opened.</summary>
    internal long Id { get; }

    internal int Files { get; }

    internal byte[] Start { get; }

    internal byte[] End { get; }

    /// <summary>Reads an operation of the kind <see cref="WriteKind.AddRun"/>.</summary>
    internal static SortedRun Of(WriteBatch.Operation operation) => new(
        BinaryPrimitives.ReadInt64LittleEndian(operation.Value), BinaryPrimitives.ReadInt32LittleEndian(operation.Value[sizeof(long)..]),
        operation.Key.ToArray(), operation.Value[HeaderBytes..].ToArray());

    /// <summary>The value of that operation. Its key is the start of the span.</summary>
    internal byte[] Encode()
    {
        var value = new byte[HeaderBytes + End.Length];
        BinaryPrimitives.WriteInt64LittleEndian(value, Id);
        BinaryPrimitives.WriteInt32LittleEndian(value.AsSpan(sizeof(long)), Files);
        End.CopyTo(value, HeaderBytes);
        return value;
    }
}

/// <summary>
/// Writes a <see cref="SortedRun"/> to the disk, in bounded memory. Any thread may use it while the owner of its engine writes. Disposal
/// waits for a call to end, and removes the run from the disk unless the store has taken it. So does the next start of the engine.
/// </summary>
public interface ISortedRunWriter : IDisposable
{
    /// <summary>Adds pairs. Keys must ascend, and lie in the span of the run.</summary>
    /// <exception cref="IOException">The disk is full or has failed. The engine continues; dispose the writer.</exception>
    void Add(ReadOnlySpan<(byte[] Key, byte[] Value)> pairs);

    /// <summary>Makes the run durable. It is valid for one write, until this writer is disposed.</summary>
    /// <exception cref="IOException">As for <see cref="Add"/>.</exception>
    SortedRun Finish();
}
