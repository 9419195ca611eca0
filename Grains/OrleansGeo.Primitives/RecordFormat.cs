namespace OrleansGeo.Primitives;

/// <summary>The format of a stored record that has only one version: that version, and then the fields.</summary>
/// <typeparam name="T">The record.</typeparam>
/// <param name="what">Names the record in errors, such as "a node record".</param>
/// <param name="write">Writes the fields.</param>
/// <param name="read">Reads the fields.</param>
public sealed class RecordFormat<T>(string what, ItemWriter<T> write, ItemReader<T> read)
{
    private const byte Version = 1;
    private const int UsualBytes = 48;

    /// <summary>Returns the bytes of a record.</summary>
    public byte[] Encode(T record)
    {
        var writer = new CodecWriter(UsualBytes);
        writer.WriteByte(Version);
        write(writer, record);
        return writer.ToArray();
    }

    /// <summary>Reads a record. Throws <see cref="CodecException"/> for other bytes, also for those of a newer version.</summary>
    public T Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion(what, Version);
        var record = read(ref reader);
        reader.ExpectEnd(what);
        return record;
    }
}
