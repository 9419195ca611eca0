namespace OrleansGeo.Sql.Procedures;

/// <summary>Counts the memory of notices and warnings, and limits it.</summary>
/// <param name="earlierBytes">The <see cref="Bytes"/> of the messages before them.</param>
internal sealed class MessageCount(long earlierBytes)
{
    /// <summary>The warning that replaces the messages above the limit.</summary>
    public const string TooMany = "there are too many messages, so the later ones are left out";

    private const int BytesMax = sizeof(char) << 20;
    private const int BytesOfEachMessage = 64;

    private long _bytes = earlierBytes;

    public long Bytes => Math.Min(_bytes, BytesMax);

    /// <summary>Returns false if a message must be left out. Then all later ones must be left out too.</summary>
    public bool TryAdd(string message) => (_bytes += ((long)sizeof(char) * message.Length) + BytesOfEachMessage) <= BytesMax;
}
