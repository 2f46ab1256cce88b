using System.Collections.ObjectModel;
using Divvy.Entities.Tests.Fixtures;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Context = Divvy.Entities.Tests.ProjectedModelTests.Context;

namespace Divvy.Entities.Tests;

/// <summary><c>ToEntityFramework</c> with children that are not loaded, or that have unique values.</summary>
[Trait("Category", "Slow")]
public sealed class ProjectedChildTests : IDisposable
{
    private const string Texts = "SELECT group_concat(Text) FROM (SELECT Text FROM Kid ORDER BY Text)";
    private const string Places = "SELECT group_concat(Id || Position) FROM (SELECT * FROM Seat ORDER BY Id)";

    private readonly SqliteConnection connection = new("Data Source=:memory:");
    private readonly List<string> commands = [];

    [Theory]
    [InlineData("clear", "")]
    [InlineData("clear if not null", "")]
    [InlineData("remove found", "y")]
    [InlineData("remove found if not null", "y")]
    [InlineData("remove equal", "y")]
    [InlineData("add", "x,y,z")]
    [InlineData("add if empty", "x,y")]
    public async Task Collection_OfAnyTypeThatIsNotLoaded_IsChangedAsIfItWere(string change, string expected)
    {
        await CheckAsync<List<Kid>>(change, expected);
        await CheckAsync<HashSet<Kid>>(change, expected);
        await CheckAsync<Collection<Kid>>(change, expected);
        await CheckAsync<ObservableCollection<Kid>>(change, expected);
        await CheckAsync<KidsById>(change, expected);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task BackingField_ThatIsNotLoaded_IsCleared(bool isLazy)
    {
        await using var target = await StartAsync<Guarded>(_ => { }, (row, _) => row.Clear(), rows => rows.IgnoreAutoIncludes(), isLazy);
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Kid (Id, Text, GuardedId) VALUES (1, 'x', 'a')");

        await target.ApplyAsync("a=");

        (await AskAsync(Texts)).ShouldBe("");
    }

    [Fact]
    public async Task Navigations_WithoutAnInitializer_AreClearedToo()
    {
        await using var target = await StartAsync<Bare>(
            model => model.Entity<Bare>().HasOne(row => row.Detail).WithOne().HasForeignKey<Detail>("BareId"),
            (row, _) =>
            {
                row.Kids?.Clear();
                row.Detail = null;
            },
            rows => rows.IgnoreAutoIncludes());
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Kid (Id, Text, BareId) VALUES (1, 'x', 'a'); INSERT INTO Detail (Id, BareId) VALUES (1, 'a')");

        await target.ApplyAsync("a=");

        (await AskAsync("SELECT (SELECT count(*) FROM Kid) + (SELECT count(*) FROM Detail)")).ShouldBe("0");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reference_WhoseKeyIsInTheRow_IsKeptOrCleared(bool isLazy)
    {
        await using var target = await StartAsync<Letter>(
            _ => { },
            (row, notes) =>
            {
                row.Seat = notes is ["none"] ? null : row.Seat ?? new() { Id = notes[0] };
                row.Seat?.Position += 1;
            },
            isLazy: isLazy);

        await target.ApplyAsync("a=x");
        await target.ApplyAsync("a=y");
        (await AskAsync(Places)).ShouldBe("x2");
        await target.ApplyAsync("a=none");

        (await AskAsync("SELECT count(SeatId) FROM Letter")).ShouldBe("0");
        (await AskAsync(Places)).ShouldBe("x2");
    }

    [Fact]
    public async Task RequiredChildren_WhoseDeletionIsRestricted_CanAllBeRemoved()
    {
        await using var target = await StartAsync<Invoice>(
            model => model.Entity<Invoice>().HasMany(row => row.Lines).WithOne(line => line.Invoice).IsRequired().OnDelete(DeleteBehavior.Restrict),
            (row, notes) => row.Lines = notes is ["none"] ? [] : [new()]);
        await target.ApplyAsync("a=one");

        await target.ApplyAsync("a=none");

        (await AskAsync("SELECT count(*) FROM InvoiceLine")).ShouldBe("0");
    }

    [Fact]
    public async Task ManyToMany_ThatIsCleared_LosesItsLinksOnly()
    {
        await using var target = await StartAsync<Holder<HashSet<Kid>>>(
            model => model.Entity<Holder<HashSet<Kid>>>().ToTable("Holder").HasMany(row => row.Kids).WithMany().UsingEntity("Link"), (row, _) => row.Kids.Clear());
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Kid (Id, Text) VALUES (1, 'x'); INSERT INTO Link SELECT 'a', 1");

        await target.ApplyAsync("a=");

        (await AskAsync("SELECT (SELECT count(*) FROM Link) || (SELECT count(*) FROM Kid)")).ShouldBe("01");
    }

    [Fact]
    public async Task Children_ThatTheMappingDoesNotUse_AreNeverRead_AlsoIfItFails()
    {
        await using var target = await StartAsync<Holder<HashSet<Kid>>>(
            model => model.Entity<Holder<HashSet<Kid>>>().ToTable("Holder"), (row, notes) => row.Total += int.Parse(notes[0]), rows => rows.IgnoreAutoIncludes());
        await target.ApplyAsync("a=1");
        commands.Clear();

        await target.ApplyAsync("a=2");
        await Should.ThrowAsync<FormatException>(target.ApplyAsync("a=x"));

        (await AskAsync("SELECT Total FROM Holder")).ShouldBe("3");
        commands.ShouldNotBeEmpty();
        commands.ShouldAllBe(command => !command.Contains("\"Kid\""));
    }

    [Fact]
    public async Task Children_ThatAreLoadedLazily_FollowTheirQueryFilter()
    {
        await using var target = await StartAsync<Hall>(
            model => model.Entity<Seat>().HasQueryFilter(seat => seat.Position > 0), (row, _) => row.Seats.ForEach(seat => seat.Position++), rows => rows.IgnoreAutoIncludes(), isLazy: true);
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Seat (Id, Position, HallId) VALUES ('x', 0, 'a'), ('y', 1, 'a')");

        await target.ApplyAsync("a=");

        (await AskAsync(Places)).ShouldBe("x0,y2");
    }

    [Fact]
    public async Task Tree_ThatTheMappingDescends_IsLoadedAsDeepAsItIs()
    {
        await using var target = await StartAsync<Tree>(_ => { }, (row, _) => row.Size = row.Count());
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Tree (Id, Size, TreeId) VALUES ('b', 0, 'a'), ('c', 0, 'b'), ('d', 0, 'c')");

        await target.ApplyAsync("a=");

        (await AskAsync("SELECT Size FROM Tree WHERE Id = 'a'")).ShouldBe("4");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task NewChildren_ThatReuseUniqueValues_ReplaceTheStoredOnes(bool isRequired, bool isOwned)
    {
        await using var target = await StartAsync<Holder<List<Kid>>>(
            model =>
            {
                var rows = model.Entity<Holder<List<Kid>>>().ToTable("Holder");
                if (isOwned)
                {
                    var kids = rows.OwnsMany(row => row.Kids);
                    kids.WithOwner().HasForeignKey("HolderId");
                    kids.HasKey(kid => kid.Id);
                    kids.HasIndex("HolderId", "Text").IsUnique();
                    return;
                }

                rows.HasMany(row => row.Kids).WithOne().HasForeignKey("HolderId").IsRequired(isRequired);
                model.Entity<Kid>().HasIndex("HolderId", "Text").IsUnique();
            },
            (row, notes) => row.Kids = [.. notes.Select(note => new Kid { Text = note })]);
        await target.ApplyAsync("a=x,y");

        await target.ApplyAsync("a=y,x,z");
        (await AskAsync(Texts)).ShouldBe("x,y,z");
        await target.ApplyAsync("a=y");
        await target.ApplyAsync("a=y");

        (await AskAsync(Texts)).ShouldBe("y");
    }

    [Theory]
    [InlineData("replaced")]
    [InlineData("owned")]
    [InlineData("edited")]
    [InlineData("lazy")]
    public async Task Children_WithTheirOwnKeys_SwapUniqueValues(string kind)
    {
        await using var target = await StartAsync<Hall>(
            model =>
            {
                if (kind is "owned")
                    model.Entity<Hall>().OwnsMany(row => row.Seats).HasIndex("HallId", "Position").IsUnique();
                else
                    model.Entity<Seat>().HasIndex("HallId", "Position").IsUnique();
            },
            (row, notes) => row.Seats = [.. notes.Select((note, position) =>
            {
                var seat = (kind is "edited" or "lazy" ? row.Seats.Find(one => one.Id == note) : null) ?? new() { Id = note };
                seat.Position = position;
                return seat;
            })],
            kind is "lazy" ? rows => rows.IgnoreAutoIncludes() : null,
            isLazy: kind is "lazy");
        await target.ApplyAsync("a=x,y,z", "b=p,q");

        await target.ApplyAsync("a=y,x,z");
        (await AskAsync(Places)).ShouldBe("p0,q1,x1,y0,z2");
        await target.ApplyAsync("a=z,w,y", "b=q,p");

        (await AskAsync(Places)).ShouldBe("p1,q0,w1,y2,z0");
    }

    [Fact]
    public async Task Children_WithGuidKeys_SwapUniqueValues()
    {
        await using var target = await StartAsync<ProjectedModelTests.Invoice>(
            model => model.Entity<ProjectedModelTests.Item>().HasIndex(item => item.Text).IsUnique(),
            (row, notes) => row.Items = [.. notes.Select((note, index) => new ProjectedModelTests.Item { Id = new(index + 1, 0, 0, new byte[8]), Text = note })]);
        await target.ApplyAsync("a=x,y");

        await target.ApplyAsync("a=y,x");

        (await AskAsync("SELECT group_concat(Text) FROM (SELECT Text FROM Item ORDER BY Id)")).ShouldBe("y,x");
    }

    [Fact]
    public async Task Mapping_ThatReadsUniqueValues_NeverSeesAPlaceholder()
    {
        await using var target = await StartAsync<Hall>(
            model => model.Entity<Seat>().HasIndex("HallId", "Position").IsUnique(), (row, _) => row.Seats.ForEach(seat => seat.Position = 1 - seat.Position));
        await target.ApplyAsync("a=");
        await AskAsync("INSERT INTO Seat (Id, Position, HallId) VALUES ('x', 0, 'a'), ('y', 1, 'a')");

        await target.ApplyAsync("a=");

        (await AskAsync(Places)).ShouldBe("x1,y0");
    }

    [Fact]
    public async Task Children_OfSeveralRows_SwapUniqueValues_BesideATrueDuplicate()
    {
        await using var target = await StartAsync<Hall>(
            model => model.Entity<Seat>().HasIndex(seat => seat.Position).IsUnique(),
            (row, notes) => row.Seats = [new() { Id = row.Id, Position = int.Parse(notes[0]) }]);
        await target.ApplyAsync("a=1", "b=2", "c=3", "d=4");

        await Should.ThrowAsync<DbUpdateException>(target.ApplyAsync("a=2", "c=4", "b=1"));

        (await AskAsync(Places)).ShouldBe("a2,b1,c3,d4");
    }

    [Fact]
    public async Task Child_ThatMovesToAnotherRowDuringASwap_KeepsItsValue()
    {
        await using var target = await StartAsync<Hall>(
            model => model.Entity<Seat>().HasIndex("HallId", "Position").IsUnique(),
            (row, notes) => row.Seats = [.. notes.Select((note, position) => new Seat { Id = note, Position = position })]);
        await target.ApplyAsync("a=x,y,z", "b=p,q");

        await target.ApplyAsync("a=y,x", "b=q,p,z");

        (await AskAsync("SELECT group_concat(HallId || Id || Position) FROM (SELECT * FROM Seat ORDER BY Id)")).ShouldBe("bp1,bq0,ax1,ay0,bz2");
    }

    [Fact]
    public async Task Rows_WhoseChildrenRejectPlaceholders_StillSwapTheirOwnValues()
    {
        await using var target = await StartAsync<Holder<List<Kid>>>(
            model =>
            {
                model.Entity<Holder<List<Kid>>>().ToTable("Holder").HasIndex(row => row.Total).IsUnique();
                model.Entity<Kid>().ToTable(table => table.HasCheckConstraint("Short", "length(Text) = 1")).HasIndex(kid => kid.Text).IsUnique();
            },
            (row, notes) =>
            {
                row.Total = int.Parse(notes[0]);
                row.Kids = [new() { Text = row.Id }];
            });
        await target.ApplyAsync("a=1", "b=2");

        await target.ApplyAsync("a=2", "b=1");

        (await AskAsync("SELECT group_concat(Total) FROM (SELECT * FROM Holder ORDER BY Id)")).ShouldBe("2,1");
        (await AskAsync(Texts)).ShouldBe("a,b");
    }

    public void Dispose() => connection.Dispose();

    private static void Change(ICollection<Kid> kids, string change)
    {
        if (change.EndsWith("if not null") && kids is null)
            return;
        if (change.StartsWith("clear"))
            kids.Clear();
        else if (change is "remove equal")
            kids.Remove(new() { Id = 1 });
        else if (change.StartsWith("remove"))
            kids.Where(kid => kid.Text == "x").ToList().ForEach(kid => kids.Remove(kid));
        else if (change is "add" || kids.Count == 0)
            kids.Add(new() { Id = 3, Text = "z" });
    }

    private async Task CheckAsync<TKids>(string change, string expected)
        where TKids : class, ICollection<Kid>, new()
    {
        await connection.CloseAsync();
        await using var target = await StartAsync<Holder<TKids>>(
            model => model.Entity<Holder<TKids>>().ToTable("Holder").HasMany(row => row.Kids).WithOne().HasForeignKey("OwnerId"),
            (row, _) => Change(row.Kids, change),
            rows => rows.IgnoreAutoIncludes());
        await AskAsync("INSERT INTO Holder VALUES ('a', 0); INSERT INTO Kid (Id, Text, OwnerId) VALUES (1, 'x', 'a'), (2, 'y', 'a')");

        await target.ApplyAsync("a=");

        (await AskAsync(Texts)).ShouldBe(expected, typeof(TKids).Name);
    }

    private async Task<DirectTarget> StartAsync<TRow>(
        Action<ModelBuilder> model, Action<TRow, List<string>> update, Func<DbSet<TRow>, IQueryable<TRow>>? shape = null, bool isLazy = false)
        where TRow : class
    {
        await connection.OpenAsync();
        var target = new DirectTarget(projection => projection
            .ToEntityFramework((Context db) => shape?.Invoke(db.Set<TRow>()) ?? db.Set<TRow>(), update)
            .AddSingleton((builder => builder.Entity<TRow>()) + model)
            .AddDbContext<Context>(db => (isLazy ? db.UseLazyLoadingProxies() : db).UseSqlite(connection)
                .LogTo(commands.Add, [RelationalEventId.CommandExecuted])
                .ReplaceService<IModelCacheKeyFactory, ProjectedModelTests.ModelKeys>()));
        await target.Services.GetRequiredService<Context>().Database.EnsureCreatedAsync();
        return target;
    }

    private async Task<string> AskAsync(string sql)
    {
        await using var command = new SqliteCommand(sql, connection);
        return $"{await command.ExecuteScalarAsync()}";
    }

    public class Kid
    {
        public int Id { get; set; }

        public string Text { get; set; } = "";

        public override bool Equals(object? obj) => ReferenceEquals(this, obj) || (Id > 0 && obj is Kid other && other.Id == Id);

        public override int GetHashCode() => 0;
    }

    public sealed class KidsById : KeyedCollection<int, Kid>
    {
        protected override int GetKeyForItem(Kid item) => item.Id;
    }

    public sealed class Holder<TKids>
        where TKids : class, ICollection<Kid>, new()
    {
        public required string Id { get; init; }

        public int Total { get; set; }

        public TKids Kids { get; set; } = [];
    }

    public class Guarded
    {
        private readonly HashSet<Kid> kids = [];

        public string Id { get; set; } = "";

        public virtual IEnumerable<Kid> Kids => kids;

        public void Clear() => kids.Clear();
    }

    public sealed class Bare
    {
        public required string Id { get; init; }

        public ICollection<Kid>? Kids { get; set; }

        public Detail? Detail { get; set; }
    }

    public sealed record Detail(int Id);

    public sealed class Tree
    {
        public required string Id { get; init; }

        public int Size { get; set; }

        public ICollection<Tree> Branches { get; } = [];

        public int Count() => 1 + Branches.Sum(branch => branch.Count());
    }

    public class Letter
    {
        public string Id { get; set; } = "";

        public virtual Seat? Seat { get; set; }
    }

    public sealed class Invoice
    {
        public required string Id { get; init; }

        public List<InvoiceLine> Lines { get; set; } = [];
    }

    public sealed class InvoiceLine
    {
        public int Id { get; set; }

        public Invoice? Invoice { get; set; }
    }

    public class Hall
    {
        public string Id { get; set; } = "";

        public virtual List<Seat> Seats { get; set; } = [];
    }

    public class Seat
    {
        public string Id { get; set; } = "";

        public int Position { get; set; }
    }
}
