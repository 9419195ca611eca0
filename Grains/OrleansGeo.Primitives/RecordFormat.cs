namespace OrleansGeo.Primitives;

/// <summary>The format of a stored record: the version of its fields, and then these fields.</summary>
/// <typeparam name="T">The record.</typeparam>
/// <param name="what">Names the record in errors, such as "a node record".</param>
/// <param name="write">Writes the fields.</param>
/// <param name="read">Reads the fields.</param>
public sealed class RecordFormat<T>(string what, ItemWriter<T> write, ItemReader<T> read)
{
    private const int UsualBytes = 48;

    /// <summary>Returns the bytes of a record, without the fields that are newer than a cluster version.</summary>
    public byte[] Encode(T record, byte version = SinceAttribute.First)
    {
        var writer = new CodecWriter(UsualBytes);
        writer.WriteFieldVersion(version);
        write(writer, record);
        return writer.ToArray();
    }

    /// <summary>Reads a record. Throws <see cref="CodecException"/> for other bytes, also for those of a newer version.</summary>
    public T Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadFieldVersion(what);
        var record = read(ref reader);
        reader.ExpectEnd(what);
        return record;
    }
}
