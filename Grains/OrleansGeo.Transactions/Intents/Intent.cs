namespace OrleansGeo.Transactions;

/// <summary>
/// The value that a transaction will write to a key if it commits. It is replicated but not visible to other transactions. It locks the key
/// from <see cref="Timestamp"/> on: until the transaction is decided, no other request reads the key at or above that timestamp, and none
/// writes it. So the transaction may commit at any timestamp at or above it: the version on which the write is based is still the newest.
/// <para>
/// A <see cref="IsSharedLock">shared lock</see> says that the transaction has read the key and does not change it. Others may read the key
/// and lock it in the same mode, but no one writes it until the transaction is decided. A shared lock leaves no version, so an unchanged
/// row keeps its version.
/// </para>
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="By">The transaction.</param>
/// <param name="Timestamp">The timestamp from which the key is locked.</param>
/// <param name="Value">The value; null for a deletion, and for a shared lock other than that of a switch.</param>
/// <param name="IsSharedLock">True if the key is read and not written.</param>
internal sealed record Intent(Key Key, TransactionTag By, HlcTimestamp Timestamp, byte[]? Value, bool IsSharedLock = false)
{
    private const byte WriteVersion = 1;
    private const byte SharedLockVersion = 2;
    private const byte RequestVersion = 3;
    private const byte ReceiptVersion = 4;

    /// <summary>
    /// True for the rest of an intent that became a version before the record of its transaction said so. A recovery finds it in place of
    /// the intent. It is stored and resolved like a shared lock, but it keeps no request off the key.
    /// </summary>
    public bool IsReceipt { get; init => field = value && IsSharedLock; }

    /// <summary>
    /// A request that the transaction executes for another sender, and whose record belongs beside this key. The record is written together
    /// with the version. Until then, the lock keeps other attempts of the request from deciding it. A shared lock carries none.
    /// </summary>
    public RequestName Request { get; init => field = value.IsSome && !IsSharedLock ? value : RequestName.None; } = RequestName.None;

    /// <summary>True for a shared lock that stands for all prepared writes of its range. See docs/adr/0100.</summary>
    public bool IsSwitchLock => IsSharedLock && Value is not null;

    /// <summary>Returns the receipt of this intent.</summary>
    public Intent ToReceipt() => new(Key, By, Timestamp, null, IsSharedLock: true) { IsReceipt = true };

    /// <summary>Appends the stored form, including the key.</summary>
    public void Write(CodecWriter writer)
    {
        writer.WriteByte(this switch
        {
            { IsReceipt: true } => ReceiptVersion,
            { IsSharedLock: true } => SharedLockVersion,
            { Request.IsSome: true } => RequestVersion,
            _ => WriteVersion,
        });
        writer.WriteKey(Key);
        By.Write(writer);
        writer.WriteTimestamp(Timestamp);
        writer.WriteOptional(Value);
        if (Request.IsSome)
        {
            Request.Write(writer);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="CodecException">The version is unknown or the bytes are not an intent's.</exception>
    public static Intent Read(ref CodecReader reader)
    {
        var version = reader.ReadVersion("an intent", ReceiptVersion);
        return new(
            reader.ReadKey(), TransactionTag.Read(ref reader), reader.ReadTimestamp(), reader.ReadOptionalBytes(),
            version is SharedLockVersion or ReceiptVersion)
        {
            IsReceipt = version == ReceiptVersion,
            Request = version == RequestVersion ? RequestName.Read(ref reader) : RequestName.None,
        };
    }

    /// <summary>Reads the stored form.</summary>
    /// <exception cref="CodecException">The version is unknown or the bytes are not an intent's.</exception>
    public static Intent Decode(ReadOnlySpan<byte> stored)
    {
        var reader = new CodecReader(stored);
        var intent = Read(ref reader);
        reader.ExpectEnd("an intent");
        return intent;
    }
}

/// <summary>The storage key of an intent: 0x05 and the escaped key. For a shared lock the transaction id follows.</summary>
internal static class IntentKey
{
    /// <summary>The byte that begins every intent's storage key.</summary>
    public const byte Prefix = 0x05;

    /// <summary>The storage key of an intent; the buffer is cleared first.</summary>
    public static void Encode(CodecWriter into, Intent intent)
    {
        EscapedKey.Begin(into, Prefix, intent.Key);
        if (intent.IsSharedLock)
        {
            intent.By.Id.Write(into);
        }
    }

    /// <summary>Bounds of the intents of all keys in a span.</summary>
    public static StorageBounds SpanBounds(KeySpan span) => EscapedKey.SpanBounds(Prefix, span);
}
