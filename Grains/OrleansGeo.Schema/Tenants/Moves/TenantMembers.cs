using System.Buffers.Binary;
using System.Security.Cryptography;

namespace OrleansGeo.Schema.Tenants;

/// <summary>
/// The rows that belong to a tenant, by their stored keys and those of their referenced unique values. It keeps only hashes. It also notes
/// the watched keys that link such a row with another one. Pure.
/// </summary>
internal sealed class TenantMembers(MovedTables tables)
{
    // A hash set has 32 bytes for each entry, and doubles when it grows.
    private const int EntryBytes = 64;

    private readonly HashSet<UInt128> _keys = [HashOf(tables.Move.From)];

    // While a FOLLOWS or the key is not valid, a child may have no parent.
    private readonly HashSet<ForeignKey> _crossed = [.. tables.Watched.Where(static key => !LocalChildren.MayHaveGrants(key))];

    /// <summary>The estimated memory.</summary>
    public long Bytes => (long)_keys.Count * EntryBytes;

    public bool Has(Key? stored) => stored is { } key && _keys.Contains(HashOf(key));

    /// <summary>Adds or removes a key. Returns true if that was a change.</summary>
    public bool Set(Key stored, bool belongs) => belongs ? _keys.Add(HashOf(stored)) : _keys.Remove(HashOf(stored));

    public bool IsCrossed(ForeignKey key) => _crossed.Contains(key);

    /// <summary>Returns the watched keys of a table that are not known to be crossed.</summary>
    public ForeignKey[] UncrossedOf(TableDescriptor child) => [.. tables.Watched.Where(key => key.Child.Id == child.Id && !IsCrossed(key))];

    /// <summary>Compares a row with its parents, once all rows of the tenant are known.</summary>
    public void NoteReferences(ForeignKey[] keys, Key stored, Datum[] row)
    {
        var belongs = Has(stored);
        _crossed.UnionWith(keys.Where(key => tables.ParentOf(key, row) is { } parent && Has(parent) != belongs));
    }

    public void NoteCrossed(ForeignKey key) => _crossed.Add(key);

    private static UInt128 HashOf(Key key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key.Span, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
