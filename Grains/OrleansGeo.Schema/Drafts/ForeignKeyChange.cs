namespace OrleansGeo.Schema.Drafts;

/// <summary>Changes when a foreign key is checked. REST has no such request. Closed.</summary>
/// <param name="Table">The table of the key.</param>
/// <param name="Name">The key.</param>
internal abstract record ForeignKeyChange(TableRef Table, string Name)
{
    /// <summary>Returns the key after the change.</summary>
    public abstract ForeignKeySpec ApplyTo(ForeignKeySpec key);

    /// <summary>ALTER CONSTRAINT.</summary>
    public sealed record SetTiming(TableRef Table, string Name, bool IsDeferrable, bool IsInitiallyDeferred) : ForeignKeyChange(Table, Name)
    {
        public override ForeignKeySpec ApplyTo(ForeignKeySpec key) =>
            key with { IsDeferrable = IsDeferrable, IsInitiallyDeferred = IsInitiallyDeferred };
    }

    /// <summary>DISABLE or ENABLE TRIGGER ALL, of the table of the key or of its parent.</summary>
    public sealed record SetTriggers(TableRef Table, string Name, bool IsOfParent, bool IsDisabled) : ForeignKeyChange(Table, Name)
    {
        public override ForeignKeySpec ApplyTo(ForeignKeySpec key) =>
            IsOfParent ? key with { IsParentDisabled = IsDisabled } : key with { IsChildDisabled = IsDisabled };
    }
}
