using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;

namespace OrleansGeo.Localities;

/// <summary>
/// The position of a reader in a change feed. A feed is a series of windows of time. Within a window, changes are ordered by table id, row
/// and version. So a cursor means the same on every node, however the ranges change.
/// <para>
/// A cursor is not signed, because every change has one. A reader that forges one can read only what it could read with a timestamp.
/// </para>
/// </summary>
/// <param name="Feed">Identifies the cluster, the database and the table, so that the cursor of another feed is refused.</param>
/// <param name="Resolved">The reader has all changes at or below this timestamp; null while it reads the initial rows.</param>
/// <param name="UpTo">The end of the window that the reader is in; equal to <paramref name="Resolved"/> between windows.</param>
/// <param name="Table">The id of the table that the reader is in. It has the window's changes of all tables with lower ids.</param>
/// <param name="Position">The position within that table. In a dropped table, it may be a little after the window.</param>
internal readonly record struct ChangeCursor(ulong Feed, HlcTimestamp? Resolved, HlcTimestamp UpTo, long Table, ChangePosition Position)
{
    private const byte Version = 1;
    private const int CharsMax = 2 * GeoLimits.KeyBytesMax;

    /// <summary>True if the reader has completed a window, and not begun the next.</summary>
    public bool IsBetweenWindows => Resolved == UpTo;

    /// <summary>Returns the identity of the feed of a table, or of a whole database if the table is zero.</summary>
    public static ulong FeedOf(ReadOnlySpan<byte> secret, long database, long table)
    {
        var name = new CodecWriter(24);
        name.WriteString("feed");
        name.WriteInt64(database);
        name.WriteInt64(table);
        return BinaryPrimitives.ReadUInt64BigEndian(HMACSHA256.HashData(secret, name.Written));
    }

    /// <summary>Returns the cursor of a reader that has all changes at or below a timestamp.</summary>
    public static ChangeCursor At(ulong feed, HlcTimestamp resolved) => new(feed, resolved, resolved, 0, ChangePosition.First);

    /// <summary>Reads a cursor from its text; null if it is none.</summary>
    public static ChangeCursor? Parse(string text)
    {
        if (text.Length > CharsMax || !Base64Url.IsValid(text))
        {
            return null;
        }

        try
        {
            var reader = new CodecReader(Base64Url.DecodeFromChars(text));
            reader.ReadVersion("a cursor", Version);
            var cursor = new ChangeCursor(
                reader.ReadFixed64(), reader.ReadOptionalTimestamp(), reader.ReadTimestamp(), reader.ReadInt64(),
                new(reader.ReadKey(), reader.ReadTimestamp()));
            reader.ExpectEnd("a cursor");
            var version = cursor.Position.Version;
            var isAhead = version.WallMillis - cursor.UpTo.WallMillis > RemovedTable.DropDelayMs;
            return cursor.Resolved > cursor.UpTo || isAhead || (version > HlcTimestamp.Zero && version <= cursor.Resolved)
                ? null : cursor;
        }
        catch (Exception malformed) when (malformed is CodecException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Returns the cursor as text. The buffer is cleared first.</summary>
    public string Format(CodecWriter buffer)
    {
        buffer.Clear();
        buffer.WriteByte(Version);
        buffer.WriteFixed64(Feed);
        buffer.WriteOptional(Resolved);
        buffer.WriteTimestamp(UpTo);
        buffer.WriteInt64(Table);
        buffer.WriteKey(Position.Row);
        buffer.WriteTimestamp(Position.Version);
        return Base64Url.EncodeToString(buffer.Written);
    }
}
