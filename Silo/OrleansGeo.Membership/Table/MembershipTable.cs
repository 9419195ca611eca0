namespace OrleansGeo.Membership;

/// <summary>A vote against a silo: the silo that suspects it, and the time in UTC ticks.</summary>
public readonly record struct Suspicion(string Silo, long AtTicks);

/// <summary>
/// A silo in the cluster's membership protocol. The key is the silo's address with its generation, in the text format that the protocol
/// parses. The status is the protocol's own number. Times are UTC ticks. The tag is the table's version when the row was last written, not
/// counting signs of life.
/// </summary>
public sealed record MemberRow(
    string Silo,
    int Status,
    ImmutableArray<Suspicion> Suspicions,
    int ProxyPort,
    string HostName,
    string SiloName,
    string RoleName,
    long StartTicks,
    long AliveTicks,
    int Tag)
{
    /// <inheritdoc />
    public bool Equals(MemberRow? other) =>
        other is not null
        && (Silo, Status, ProxyPort, HostName, SiloName) == (other.Silo, other.Status, other.ProxyPort, other.HostName, other.SiloName)
        && (RoleName, StartTicks, AliveTicks, Tag) == (other.RoleName, other.StartTicks, other.AliveTicks, other.Tag)
        && Suspicions.AsSpan().SequenceEqual(other.Suspicions.AsSpan());

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Silo, Tag);
}

/// <summary>
/// The whole membership table as one value of the register. This class defines the effect of each change and the encoding. Every insert and
/// update names the version of the table on which it is based, and creates the next version. A sign of life does not. A change that is not
/// possible returns null.
/// </summary>
public sealed record MembershipTable(int Version, ImmutableSortedDictionary<string, MemberRow> Rows)
{
    /// <summary>The protocol's number for an active silo.</summary>
    public const int ActiveStatus = 3;

    private const int DeadStatus = 6;
    private const byte FormatNewest = 1;

    /// <summary>The table before the first silo.</summary>
    public static MembershipTable Empty { get; } = new(0, ImmutableSortedDictionary.Create<string, MemberRow>(StringComparer.Ordinal));

    /// <summary>Adds a silo if the table has this version and does not contain the silo.</summary>
    public MembershipTable? Insert(MemberRow row, int atVersion) =>
        atVersion == Version && !Rows.ContainsKey(row.Silo)
            ? new(Version + 1, Rows.Add(row.Silo, row with { Tag = Version + 1 }))
            : null;

    /// <summary>Replaces the row of a silo if the table has this version and the row has this tag.</summary>
    public MembershipTable? Update(MemberRow row, int tag, int atVersion) =>
        atVersion == Version && Rows.TryGetValue(row.Silo, out var found) && found.Tag == tag
            ? new(Version + 1, Rows.SetItem(row.Silo, row with { Tag = Version + 1 }))
            : null;

    /// <summary>Records a sign of life. Version and tags do not change. A sign that is older than the last one changes nothing.</summary>
    public MembershipTable? Alive(string silo, long atTicks) =>
        !Rows.TryGetValue(silo, out var found) ? null
        : found.AliveTicks >= atTicks ? this
        : this with { Rows = Rows.SetItem(silo, found with { AliveTicks = atTicks }) };

    /// <summary>
    /// Removes silos that are dead and had no event since a time: no start, no sign of life, no suspicion. The version does not
    /// change, because changes that are based on the previous table remain valid.
    /// </summary>
    public MembershipTable ForgetDefunct(long beforeTicks) => this with
    {
        Rows = Rows.RemoveRange(Rows.Values
            .Where(row => row.Status == DeadStatus && LastEventOf(row) < beforeTicks)
            .Select(row => row.Silo)),
    };

    /// <summary>Removes all silos. The version increases, so that changes based on the previous table fail.</summary>
    public MembershipTable Cleared() => Rows.IsEmpty ? this : new(Version + 1, Empty.Rows);

    /// <summary>Encodes the table. Equal tables have equal bytes.</summary>
    public byte[] Encode()
    {
        var writer = new CodecWriter(256 + (Rows.Count * 160));
        writer.WriteByte(FormatNewest);
        writer.WriteInt32(Version);
        writer.WriteList(Rows, static (writer, row) => Write(writer, row.Value));
        return writer.ToArray();
    }

    /// <summary>
    /// Reads what <see cref="Encode"/> wrote. No bytes are the empty table. Throws <see cref="CodecException"/> for anything else.
    /// </summary>
    public static MembershipTable Decode(ReadOnlySpan<byte> encoded)
    {
        if (encoded.IsEmpty)
        {
            return Empty;
        }

        var reader = new CodecReader(encoded);
        reader.ReadVersion("a membership table", FormatNewest);
        var version = reader.ReadInt32();
        var rows = Empty.Rows.ToBuilder();
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            var row = Read(ref reader);
            if (!rows.TryAdd(row.Silo, row))
            {
                throw new CodecException($"a membership table contains silo {row.Silo} twice");
            }
        }

        reader.ExpectEnd("a membership table");
        return new(version, rows.ToImmutable());
    }

    private static long LastEventOf(MemberRow row) =>
        row.Suspicions.Select(suspicion => suspicion.AtTicks).Append(row.StartTicks).Append(row.AliveTicks).Max();

    private static void Write(CodecWriter writer, MemberRow row)
    {
        writer.WriteString(row.Silo);
        writer.WriteInt32(row.Status);
        writer.WriteList(row.Suspicions, static (writer, suspicion) =>
        {
            writer.WriteString(suspicion.Silo);
            writer.WriteInt64(suspicion.AtTicks);
        });

        writer.WriteInt32(row.ProxyPort);
        writer.WriteString(row.HostName);
        writer.WriteString(row.SiloName);
        writer.WriteString(row.RoleName);
        writer.WriteInt64(row.StartTicks);
        writer.WriteInt64(row.AliveTicks);
        writer.WriteInt32(row.Tag);
    }

    private static MemberRow Read(ref CodecReader reader) => new(
        reader.ReadString(), reader.ReadInt32(), reader.ReadList(static (ref r) => new Suspicion(r.ReadString(), r.ReadInt64())),
        reader.ReadInt32(), reader.ReadString(), reader.ReadString(), reader.ReadString(),
        reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt32());

    /// <inheritdoc />
    public bool Equals(MembershipTable? other) =>
        other is not null && Version == other.Version && Rows.Values.SequenceEqual(other.Rows.Values);

    /// <inheritdoc />
    public override int GetHashCode() => HashCode.Combine(Version, Rows.Count);
}
