using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>inet and cidr. A column stores the usual text, so equal values have equal keys.</summary>
internal sealed class NetworkBehavior(bool isCidr) : TypeBehavior
{
    // The families in the binary format.
    private const byte FamilyV4 = 2;
    private const byte FamilyV6 = 3;

    public override TypeCategory Category => TypeCategory.Network;

    public override char StorageStrategy => 'm';

    public override DatumType Storage => DatumType.String;

    public override bool KeepsOrder => false;

    public override bool HasUnorderedKeys => true;

    private string Name => isCidr ? "cidr" : "inet";

    public override int Compare(SqlValue left, SqlValue right) => NetworkAddress.Compare(NetworkAddress.Of(left), NetworkAddress.Of(right));

    public override int Hash(SqlValue value) => NetworkAddress.Of(value).GetHashCode();

    public override SqlValue Parse(string text, EvaluationContext context)
    {
        var value = NetworkParser.TryParse(text, isCidr) ?? throw InvalidText(Name, text);
        if (!IsValid(value))
        {
            throw new SqlException(SqlStates.InvalidTextRepresentation, $"invalid cidr value: \"{text}\" has bits after its mask");
        }

        return value.ToValue();
    }

    public override string Format(SqlValue value, EvaluationContext context) =>
        isCidr ? NetworkText.WithMask(NetworkAddress.Of(value)) : NetworkText.Usual(NetworkAddress.Of(value));

    public override SqlValue ReadBinary(ref WireReader reader, EvaluationContext context)
    {
        // The third byte tells inet from cidr, and PostgreSQL ignores it.
        var value = reader.Take(4) switch
        {
            [FamilyV4, var mask, _, 4] => new NetworkAddress(reader.Read<uint>(), NetworkAddress.V4, mask),
            [FamilyV6, var mask, _, 16] => new NetworkAddress(reader.Read<UInt128>(), NetworkAddress.V6, mask),
            _ => null,
        };
        if (value is null || !IsValid(value))
        {
            throw WireReader.Malformed($"invalid external \"{Name}\" value");
        }

        return value.ToValue();
    }

    public override void WriteBinary(IBufferWriter<byte> output, SqlValue value)
    {
        var (number, width, mask) = NetworkAddress.Of(value);
        output.Write([width == NetworkAddress.V4 ? FamilyV4 : FamilyV6, (byte)mask, (byte)(isCidr ? 1 : 0), (byte)(width / 8)]);
        if (width == NetworkAddress.V4)
        {
            output.WriteNumber((uint)number);
        }
        else
        {
            output.WriteNumber(number);
        }
    }

    public override void Encode(CodecWriter writer, SqlValue value) => writer.WriteString(NetworkText.Usual(NetworkAddress.Of(value)));

    public override SqlValue Decode(ref CodecReader reader) =>
        NetworkParser.TryParse(reader.ReadString(), isCidr: false)?.ToValue() ?? throw new CodecException("an address is invalid");

    // An inet may be sought in a column of cidr.
    public override Datum? ToStored(SqlValue value, StoredType column) =>
        IsValid(NetworkAddress.Of(value)) ? base.ToStored(value, column) : null;

    public override bool HasLimits(SqlType type) => true;

    public override Datum Respell(Datum value, StoredType column) => Assign(value, column, new());

    private bool IsValid(NetworkAddress value) => value.MaskLength <= value.Width && !(isCidr && value.HasHostBits);
}
