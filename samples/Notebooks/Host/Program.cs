using Divvy.Node;
using Notebooks.Host;

var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("notebooks").Services.AddEntity<Notebook>().AddEntityFilter<OwnTenant>();
builder.Build().Run();
