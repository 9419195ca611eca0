using System.Text.Json;
using System.Text.Json.Serialization;

namespace OrleansGeo.Schema.Backups;

/// <summary>Encodes manifests, tasks, and the states of jobs and schedules. The names of properties are part of these formats.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(TimestampConverter)])]
[JsonSerializable(typeof(BackupTask))]
[JsonSerializable(typeof(TaskResult))]
[JsonSerializable(typeof(BackupSpec))]
[JsonSerializable(typeof(RestoreSpec))]
[JsonSerializable(typeof(BackupState))]
[JsonSerializable(typeof(VerifyState))]
[JsonSerializable(typeof(VerifiedFolder))]
[JsonSerializable(typeof(DeleteState))]
[JsonSerializable(typeof(RestoreState))]
[JsonSerializable(typeof(ScheduleRecord))]
[JsonSerializable(typeof(ErasureNote))]
internal sealed partial class BackupJson : JsonSerializerContext
{
    private const byte Version = 1;

    /// <summary>Encodes a value for the catalog or for another node: a version byte, then JSON.</summary>
    public static ImmutableArray<byte> Encode<T>(T value) => [Version, .. JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), Default)];

    /// <summary>Decodes the result of <see cref="Encode"/>.</summary>
    /// <exception cref="CodecException">The bytes are not such a value.</exception>
    public static T Decode<T>(ReadOnlySpan<byte> bytes)
    {
        new CodecReader(bytes).ReadVersion("a record of backups", Version);
        return Parse<T>(bytes[1..]);
    }

    /// <summary>Returns a value as a file for people to read.</summary>
    public static byte[] Format<T>(T value)
    {
        var text = new System.Buffers.ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, new() { Indented = true, NewLine = "\n" }))
        {
            JsonSerializer.Serialize(writer, value, typeof(T), Default);
        }

        return [.. text.WrittenSpan, (byte)'\n'];
    }

    /// <summary>Reads the result of <see cref="Format"/>.</summary>
    /// <exception cref="CodecException">The bytes are not such a value.</exception>
    public static T Parse<T>(ReadOnlySpan<byte> json)
    {
        try
        {
            if (JsonSerializer.Deserialize(json, typeof(T), Default) is not T value)
            {
                throw new CodecException("the JSON is null");
            }

            return value;
        }
        catch (Exception unreadable) when (unreadable is JsonException or NotSupportedException or ArgumentException)
        {
            throw new CodecException(unreadable.Message);
        }
    }
}

/// <summary>Writes timestamps as users see them.</summary>
internal sealed class TimestampConverter : JsonConverter<HlcTimestamp>
{
    public override HlcTimestamp Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (!HlcTimestamp.TryParse(reader.GetString(), out var timestamp))
        {
            throw new JsonException("a timestamp is invalid");
        }

        return timestamp;
    }

    public override void Write(Utf8JsonWriter writer, HlcTimestamp value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}
