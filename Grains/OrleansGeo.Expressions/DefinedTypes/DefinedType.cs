namespace OrleansGeo.Expressions;

/// <summary>An enum or a domain, as it was defined at one moment. Any thread may use it. See docs/adr/0078.</summary>
internal abstract class DefinedType(TypeIdentity identity)
{
    public TypeIdentity Identity => identity;

    /// <summary>The type of its values.</summary>
    public abstract SqlType Type { get; }

    /// <summary>The definition as REST and the SDK show it. It begins with the built-in type that has the same stored values.</summary>
    public abstract string Declaration { get; }

    /// <summary>True if columns store only its <see cref="Declaration"/>, which is the format of cluster version 3.</summary>
    public virtual bool IsOnlyText { get; init; }

    /// <summary>Returns the same definition under another name or oid, or in another format.</summary>
    public abstract DefinedType With(TypeIdentity other, bool? isOnlyText = null);

    public sealed override bool Equals(object? obj) => obj is DefinedType other && Declaration == other.Declaration;

    public sealed override int GetHashCode() => identity.Oid;
}
