namespace OrleansGeo.Primitives;

/// <summary>
/// Marks the static partial class that gets the generated methods of its assembly: <c>Write</c> and <c>ReadName</c> for each type with
/// <see cref="EncodedAttribute"/>. If a format is irregular, the class declares these two methods itself.
/// </summary>
/// <param name="others">The codecs of other assemblies whose types occur in fields.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class CodecAttribute(params Type[] others) : Attribute
{
    /// <summary>The codecs of other assemblies.</summary>
    public Type[] Others => others;
}

/// <summary>
/// Generates the encoding of a type: the parameters of its positional constructor, and then its public init properties, in their order.
/// <b>So to add, remove or move one changes a format.</b> A new one needs <see cref="SinceAttribute"/>.
/// <para>
/// A nullable field begins with a flag, and a list with its length. An enum is a byte. A value of an abstract record is the number of its
/// case, and then the fields of that nested record. A type of another assembly needs its own methods <c>Write</c> and <c>Read</c>, unless
/// it is a tuple or a record struct.
/// </para>
/// </summary>
/// <param name="numbers">
/// The number of a case, which is never given to another one. A case has several numbers if it has several formats. The codec then chooses
/// the format in <c>WriteCase</c>, and reads it in a <c>ReadName</c> that also takes the number. <c>WriteFields</c> writes no number.
/// </param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class EncodedAttribute(params byte[] numbers) : Attribute
{
    /// <summary>The numbers of a case.</summary>
    public byte[] Numbers => numbers;
}

/// <summary>Encodes a field, or the result of a request, with the methods <c>WriteFormat</c> and <c>ReadFormat</c> of the codec.</summary>
/// <param name="format">The end of the names of both methods.</param>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property | AttributeTargets.Class)]
public sealed class EncodedAsAttribute(string format) : Attribute
{
    /// <summary>The end of the names of both methods.</summary>
    public string Format => format;
}

/// <summary>
/// Adds an init property to a released format. It follows the other fields, and only in a message or record of at least this cluster
/// version. Otherwise it is left out, and its reader gets the default value. So a field that must not be lost may be set only once the
/// cluster has that version.
/// </summary>
/// <param name="version">The cluster version that introduced the field.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SinceAttribute(byte version) : Attribute
{
    /// <summary>The version of the formats of 0.1.0, which have no such fields.</summary>
    public const byte First = 1;

    /// <summary>The newest cluster version that this build reads.</summary>
    public const byte Newest = 4;

    /// <summary>The cluster version that introduced the field.</summary>
    public byte Version => version;
}

/// <summary>Leaves a property out of the generated encoding. The codec may still write it in some formats.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NotEncodedAttribute : Attribute;

/// <summary>
/// Marks the static partial class that gets the stored form of some records, and of all records in them. That form has every init property,
/// also internal ones and those that no message has. <b>Their order is a format.</b> A new one needs <see cref="StoredSinceAttribute"/>.
/// <para>
/// Each record gets <c>WriteFields</c>, <c>ReadNameFields</c> and <c>VersionOf</c>, which returns the oldest cluster version that stores
/// all of a value. If the class declares <c>Write</c> and <c>ReadName</c> for a record, other records use these.
/// </para>
/// </summary>
/// <param name="records">The outermost records.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class DescriptorsAttribute(params Type[] records) : Attribute
{
    /// <summary>The outermost records.</summary>
    public Type[] Records => records;
}

/// <summary>
/// Adds an init property to the stored form of a record, but to no message. A record in which it differs from its initial value is stored
/// in the format of this cluster version, so it may be set only once the cluster has that version.
/// </summary>
/// <param name="version">The cluster version that introduced the property.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class StoredSinceAttribute(byte version) : Attribute
{
    /// <summary>The cluster version that introduced the property.</summary>
    public byte Version => version;
}

/// <summary>Leaves a property out of the stored form of a record.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class NotStoredAttribute : Attribute;
